package import ClusterState
package import JSON

/// What a worker reports about the run of a backtest.
package struct RunReport: Sendable {
    /// A call that has not simply got its record.
    package struct Call: Sendable {
        let name: String
        let recorded: String?
        let before: JSONValue?
        let after: JSONValue?

        package init(name: String, recorded: String?, before: JSONValue?, after: JSONValue?) {
            self.name = name
            self.recorded = recorded
            self.before = before
            self.after = after
        }
    }

    /// How the emitted items compare with the recorded ones.
    package enum Stream: Sendable {
        case unknown
        case same
        case different(before: String, after: String)
    }

    package var outcome = ReplayOutcomeCode.failed
    package var message = ""
    package var calls: [Call] = []
    package var hidden: [String] = []
    /// The reused checkpoints that may have called a provider without the gateway.
    package var untested: [String] = []
    package var skipped: [String] = []
    /// The effects that have got their records by a key, although their arguments differ.
    package var changed: [String] = []
    /// The read-only calls that have returned another value for the same arguments.
    package var varied: [String] = []
    /// The recorded checkpoints whose functions have run again. An older package reports none.
    package var ran: [String] = []
    package var hasListedAllThatRan = true
    package var stream = Stream.unknown
    /// Two effects in the order of the run, which is not that of the record.
    package var swapped: (first: String, second: String)?
    /// The worker has seen that its code is not the recorded code, although the version may be the same.
    package var hasNewCode = false
    /// Nil unless the agent has returned.
    package var result: WorkerResult?
    package var change: ConversationChange?

    package init() {}
}
