public import ClusterState
import Logging
import RaftServer

/// Adds the cost of a model call to its task exactly once, through a loss of quorum and a restart of this node.
extension Cluster {
    private static let longestBookingWait = Duration.seconds(5)
    private static let bookingRetryDelay = Duration.milliseconds(250)

    public func bookCost(_ report: UsageReported, tenant: String) async {
        await bookCost(report, tenant: tenant, under: nil)
    }

    /// - Parameter opened: the booking under which this cost is pending already.
    func bookCost(_ report: UsageReported, tenant: String, under opened: Booking?) async {
        let timer = Task { _ = try? await Task.sleep(for: Self.longestBookingWait) }
        startBooking(report, tenant: tenant, under: opened) { timer.cancel() }
        await timer.value
    }

    func startBooking(
        _ report: UsageReported, tenant: String, under opened: Booking?, completion: @escaping @Sendable () -> Void = {}
    ) {
        let booking = opened ?? openBooking(report, tenant: tenant)
        Task {
            await commit(report, tenant: tenant, booking: booking)
            completion()
        }
    }

    /// Unless the booking is closed, the next boot proposes the report. Nil while the state cannot detect a repetition.
    func openBooking(_ report: UsageReported, tenant: String) -> Booking? {
        state.machineVersion >= ClusterState.bookingsSince ? pendingCosts.open(report, tenant: tenant) : nil
    }

    /// These proposals wait for this boot's session, after which no command of an earlier boot takes effect.
    func bookRecoveredCosts() {
        for cost in pendingCosts.recovered {
            Task { await commit(cost.report, tenant: cost.tenant, booking: cost.booking) }
        }
    }

    private func commit(_ report: UsageReported, tenant: String, booking: Booking?) async {
        while true {
            do throws(RequestError) {
                switch try await proposeUntilApplied(.usageReported(report), tenant: tenant, booking: booking) {
                case .done, .task, .replayed, .batch: return pendingCosts.close(booking)
                case .rejected(.windowExceeded): break
                case .rejected(let reason):
                    logUnbooked(report, reason: "\(reason)")
                    return pendingCosts.close(booking)
                }
            } catch {
                switch error {
                case .stopped, .cancelled: return await pendingCosts.saveAll()
                case .tooLarge:
                    logUnbooked(report, reason: "\(error)")
                    return pendingCosts.close(booking)
                case .noQuorum, .cutOff, .timedOut, .overloaded, .diskFull, .rolledBack: break
                }
            }
            try? await Task.sleep(for: Self.bookingRetryDelay)
        }
    }

    private func logUnbooked(_ report: UsageReported, reason: String) {
        logger.warning(
            "cannot add the cost of a model call to its task",
            metadata: [
                "task_id": "\(report.taskID)", "cost_micro_usd": "\(report.usage.costMicroUsd)", "reason": "\(reason)",
            ])
    }
}
