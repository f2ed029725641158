import ClusterState
import Logging
import SwiftProtobuf
import Synchronization
import Threads

/// The costs that this node has incurred and that are not in the log. Only those that stay pending go to disk, so a
/// healthy cluster writes nothing.
final class PendingCosts: Sendable {
    /// A cost is saved by the second call of `saveOverdue` that finds it.
    static let saveIntervalMilliseconds: UInt64 = 250

    private struct State {
        /// Oldest first.
        var costs: [PendingCost]
        var next: BookingID
        var nextAtLastCheck: BookingID
        var overdueBelow: BookingID
        var saved: [PendingCost]
        var isCheckQueued = false
        var hasFailed = false

        /// Nil if the file is up to date.
        var costsToSave: [PendingCost]? {
            let overdue = costs.filter { $0.booking.id < overdueBelow }
            return overdue == saved ? nil : overdue
        }
    }

    /// What earlier boots have left.
    let recovered: [PendingCost]
    private let state: Mutex<State>
    private let file: PendingFile<PendingCostList>
    private let writer = BlockingThreads(name: "amas-costs", threads: 1, waiting: 65_536)
    private let logger: Logger

    /// Blocks on the disk.
    init(dataDirectory: String, boot: UInt64, logger: Logger) {
        let file = PendingFile<PendingCostList>(directory: "\(dataDirectory)/costs")
        var costs: [PendingCost] = []
        do {
            costs = try file.read().costs
        } catch {
            logger.error(
                "cannot read the pending costs; their tasks will not include them",
                metadata: ["directory": "\(file.directory)", "error": "\(error)"])
        }
        var first = BookingID()
        first.bootID = boot
        self.file = file
        self.logger = logger
        recovered = costs
        state = Mutex(State(costs: costs, next: first, nextAtLastCheck: first, overdueBelow: first, saved: costs))
    }

    func open(_ report: UsageReported, tenant: String) -> Booking {
        state.withLock { state in
            var cost = PendingCost()
            cost.tenant = tenant
            cost.report = report
            cost.booking.id = state.next
            cost.booking.floor = state.costs.first?.booking.id ?? state.next
            state.next.number += 1
            state.costs.append(cost)
            return cost.booking
        }
    }

    func close(_ booking: Booking?) {
        guard let id = booking?.id else { return }
        state.withLock { state in
            guard let position = state.costs.firstIndex(where: { $0.booking.id == id }) else { return }
            state.costs.remove(at: position)
        }
    }

    /// Returns at once.
    func saveOverdue() {
        let isDue: Bool = state.withLock { state in
            state.overdueBelow = max(state.overdueBelow, state.nextAtLastCheck)
            state.nextAtLastCheck = state.next
            guard !state.isCheckQueued, state.costsToSave != nil else { return false }
            state.isCheckQueued = true
            return true
        }
        guard isDue else { return }
        writer.enqueue { [self] mayRun in
            if mayRun { save() }
            state.withLock { $0.isCheckQueued = false }
        }
    }

    /// For a node that is stopping.
    func saveAll() async {
        state.withLock { $0.overdueBelow = $0.next }
        await flush()
    }

    /// Brings the file up to date.
    func flush() async {
        guard state.withLock({ $0.isCheckQueued || $0.costsToSave != nil }) else { return }
        _ = await writer.run { [self] () -> Void? in save() }
    }

    private func save() {
        guard let costs = state.withLock({ $0.costsToSave }) else { return }
        do {
            try file.write(.with { $0.costs = costs })
            state.withLock { state in
                state.saved = costs
                state.hasFailed = false
            }
        } catch {
            guard !state.withLock({ $0.hasFailed }) else { return }
            state.withLock { $0.hasFailed = true }
            logger.error(
                "cannot save the pending costs; a restart would lose them",
                metadata: ["directory": "\(file.directory)", "error": "\(error)"])
        }
    }
}
