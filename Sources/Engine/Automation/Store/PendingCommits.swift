import Synchronization

/// Counts the transactions that wait for the log.
///
/// Work that waits for a busy log keeps its slot, because more of it would only delay the commits of all users.
final class PendingCommits: Sendable {
    /// Where the transactions of the current task are counted.
    @TaskLocal static var current: PendingCommits?

    private let pending: Atomic<Int> = Atomic(0)

    var count: Int { pending.load(ordering: .relaxed) }

    func add(_ change: Int) { pending.add(change, ordering: .relaxed) }
}
