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
            let booking = expenses.takeBooking(of: ordinal)
            if isStopping() {
                cluster.startBooking(report, tenant: key.tenant, under: booking)
            } else {
                await cluster.bookCost(report, tenant: key.tenant, under: booking)
            }
        }
    }

    /// Keeps the cost of a call pending from its end, because the command that will carry it may have to wait.
    func holdCost(ofStep ordinal: UInt32) {
        guard let report = unbookedCost(ofStep: ordinal) else { return }
        expenses.hold(cluster.openBooking(report, tenant: key.tenant), for: ordinal)
    }

    /// For a step that continues although no checkpoint has carried its cost.
    @inline(never)
    func bookCost(ofRunningStep ordinal: UInt32) async {
        guard var report = unbookedCost(ofStep: ordinal), cluster.state.machineVersion >= ClusterState.bookingsSince
        else { return }
        report.isCurrent = true
        // The file may still have this cost under the booking of a rejected checkpoint.
        await cluster.pendingCosts.flush()
        await cluster.bookCost(report, tenant: key.tenant, under: expenses.takeBooking(of: ordinal))
        expenses.subtract(report.usage, from: ordinal)
    }

    /// Keeps the command's cost pending, in case the node stops before the command has an outcome.
    @inline(never)
    func openBooking(for body: Command.OneOf_Body) -> Booking? {
        guard let report = costReport(for: body) else { return nil }
        return expenses.takeBooking(of: report.step) ?? cluster.openBooking(report, tenant: key.tenant)
    }

    /// The command may still take effect, so only the next boot can book its cost without doubling it.
    @inline(never)
    func leaveCostToNextBoot(of body: Command.OneOf_Body) {
        guard let report = costReport(for: body) else { return }
        expenses.subtract(report.usage, from: report.step)
    }

    private func unbookedCost(ofStep ordinal: UInt32) -> UsageReported? {
        expenses.spent(by: ordinal).flatMap { costReport($0, ofStep: ordinal) }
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
