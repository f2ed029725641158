import AgentRuntime
package import ClusterState

/// What running one step has brought, ready to become a checkpoint.
package struct StepReport: Sendable {
    package var outcome: StepOutcomeCode
    /// The agent's result as JSON; nil if there is none.
    var result: AgentResult?
    package var payload: Payload?
    package var summary: String
    var usage: StepUsage?
    var durationMilliseconds: UInt64
    package var failure: Failure?
    /// Whether another attempt may go better.
    var retry = Retry.never

    package enum Retry: Sendable {
        case never
        /// It failed in a way that passes.
        case afterPause
        /// It could not even begin, for a reason of the cluster's own: the attempt does not count.
        case onceReadable
        /// A person has to decide about something that it does.
        case onceApproved
        /// It has requested an approval itself: the attempt does not count.
        case onceRequestDecided
    }

    /// Parts in a million of the quality score.
    package var qualityPpm: UInt32? { result.map { Ppm.of($0.qualityScore) } }
}

/// Scores in the log are integers: parts in a million.
enum Ppm {
    static func of(_ score: Double) -> UInt32 { UInt32((min(1, max(0, score)) * 1_000_000).rounded()) }
}
