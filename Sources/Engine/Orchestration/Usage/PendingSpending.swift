import ClusterState
import Logging
import Providers
import SwiftProtobuf
import Synchronization
import Threads

/// Keeps what this node's budgets would miss after a crash in its data directory, for its next boot to report.
final class PendingSpending: Sendable {
    private struct State {
        var saved: SpendingAtRisk
        var isWriting = false
        var hasFailed = false
    }

    /// What the previous boot has left.
    let recovered: SpendingAtRisk
    private let state: Mutex<State>
    private let file: PendingFile<PendingSpendingList>
    private let writer = BlockingThreads(name: "amas-spending", threads: 1, waiting: 16)
    private let logger: Logger

    /// Blocks on the disk.
    init(dataDirectory: String, logger: Logger) {
        let file = PendingFile<PendingSpendingList>(directory: "\(dataDirectory)/spending")
        var spending = SpendingAtRisk()
        do {
            spending = try file.read().atRisk
        } catch {
            logger.error(
                "cannot read the pending spending; budgets will not include it",
                metadata: ["directory": "\(file.directory)", "error": "\(error)"])
        }
        self.file = file
        self.logger = logger
        recovered = spending
        state = Mutex(State(saved: spending))
    }

    /// Returns once the file has what `current` returns, or a later value.
    /// - Parameter current: called on the writer's thread, so that an older value never replaces a newer one.
    func save(identifiesReports: Bool, _ current: @escaping @Sendable () -> SpendingAtRisk) async {
        let spending = current()
        guard state.withLock({ $0.saved != spending || $0.isWriting }) else { return }
        _ = await writer.run { [self] () -> Void? in write(current, identifiesReports: identifiesReports) }
    }

    private func write(_ current: () -> SpendingAtRisk, identifiesReports: Bool) {
        state.withLock { $0.isWriting = true }
        defer { state.withLock { $0.isWriting = false } }
        let spending = current()
        guard state.withLock({ $0.saved != spending }) else { return }
        do {
            try file.write(PendingSpendingList(spending, identifiesReports: identifiesReports))
            state.withLock { $0 = State(saved: spending) }
        } catch {
            // The next boot would count an outdated file again. Removing it needs no space.
            if (try? file.remove()) != nil { state.withLock { $0.saved = SpendingAtRisk() } }
            guard !state.withLock({ $0.hasFailed }) else { return }
            state.withLock { $0.hasFailed = true }
            logger.error(
                "cannot save the pending spending; after a crash, budgets would be inaccurate",
                metadata: ["directory": "\(file.directory)", "error": "\(error)"])
        }
    }
}
