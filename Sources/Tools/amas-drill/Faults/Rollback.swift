import Synchronization

/// The actions that undo a fault.
final class Rollback: Sendable {
    typealias Action = @Sendable () async throws -> Void

    private let actions = Mutex<[Action]>([])

    func add(_ action: @escaping Action) { actions.withLock { $0.append(action) } }

    /// Runs each action once, the last one first: all of them, even if some fail or the caller is cancelled.
    /// - Throws: the first failure.
    func run() async throws {
        var failure: (any Error)?
        while let action = actions.withLock({ $0.popLast() }) {
            do { try await Task(operation: action).value } catch { failure = failure ?? error }
        }
        if let failure { throw failure }
    }
}
