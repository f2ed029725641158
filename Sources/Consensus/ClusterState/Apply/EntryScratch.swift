import Raft

/// What apply gathers while it works on one entry. Empty between entries, and no part of the state.
struct EntryScratch: Sendable {
    var wallTime: UInt64 = 0
    var trace = Envelope.Trace.none
    var tenant = ""
    var session: SessionKey?
    var bodyBytes: UInt64 = 0
    var changes = ChangeLog()
    var events: [Event] = []
    var assignments: [AssignmentChange] = []
    var changedTasks: [TaskKey] = []
    var changedProviders: [BytesKey] = []
    var changedStreams: [TaskKey] = []
    var payloads: [BroughtPayload] = []
    var journal = JournalChanges()
    var newLeases: [StateHash] = []
    var totals: TotalsRecord?
    var movesLeft = 0
    var assignmentsLeft = 0
    var forgottenLeft = 0
    /// From version 14, the number of commands of the entry's batch that have been applied.
    var commandNumber: UInt64 = 0
    /// The changes in `assignments` that earlier commands of the batch have made.
    var earlierAssignments = 0
    /// Release e6bd86d traps in this entry, so no other build's result has to be matched.
    var replacesTrap = false

    mutating func renewBounds(_ limits: Limits) {
        movesLeft = limits.movesPerEntry
        assignmentsLeft = limits.assignmentsPerEntry
        forgottenLeft = limits.forgottenRowsPerEntry
    }

    mutating func reset() {
        changes.end()
        trace = .none
        tenant = ""
        session = nil
        bodyBytes = 0
        events = []
        assignments = []
        changedTasks = []
        changedProviders = []
        changedStreams = []
        payloads = []
        journal = JournalChanges()
        newLeases = []
        totals = nil
        commandNumber = 0
        earlierAssignments = 0
        replacesTrap = false
    }
}
