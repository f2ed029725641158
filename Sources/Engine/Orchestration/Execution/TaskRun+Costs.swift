import ClusterState
import Raft
import SwiftProtobuf

/// Books the costs that a run's results and checkpoints do not bring into the log.
extension TaskRun {
    /// A step that was cancelled, fenced or too late has paid for its calls all the same.
    @inline(never)
    func bookExpenses() async {
        // The file may still have one of these costs under the booking of a rejected result.
        await cluster.pendingCosts.flush()
        for (ordinal, usage) in expenses.unbooked {
            guard let report = costReport(usage, ofStep: ordinal) else { continue }
            if isStopping() {
                cluster.startBooking(report, tenant: key.tenant)
            } else {
                await cluster.bookCost(report, tenant: key.tenant)
            }
        }
    }

    /// Keeps the command's cost pending, in case the node stops before the command has an outcome.
    @inline(never)
    func openBooking(for body: Command.OneOf_Body) -> Booking? {
        costReport(for: body).flatMap { cluster.openBooking($0, tenant: key.tenant) }
    }

    /// The command may still take effect, so only the next boot can book its cost without doubling it.
    @inline(never)
    func leaveCostToNextBoot(of body: Command.OneOf_Body) {
        guard let report = costReport(for: body) else { return }
        expenses.subtract(report.usage, from: report.step)
    }

    private func costReport(for body: Command.OneOf_Body) -> UsageReported? {
        if case .stepCompleted(let command) = body { return costReport(command.usage, ofStep: command.step) }
        if case .checkpointSaved(let command) = body { return costReport(command.usage, ofStep: command.holder.step) }
        return nil
    }

    /// Nil if nothing was used.
    private func costReport(_ usage: StepUsage, ofStep ordinal: UInt32) -> UsageReported? {
        guard usage.inputTokens > 0 || usage.outputTokens > 0 || usage.costMicroUsd > 0 else { return nil }
        var report = UsageReported()
        report.taskID = key.id
        report.epoch = epoch.rawValue
        report.step = ordinal
        report.usage = usage
        return report
    }
}
