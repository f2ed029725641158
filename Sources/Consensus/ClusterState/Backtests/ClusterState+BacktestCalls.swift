import Raft
import SwiftProtobuf

/// The model calls of a backtest's runs, which share its budget.
extension ClusterState {
    /// The node that has the record names the responses that fit. The outcome counts the sequence of one, or 0.
    mutating func takeRecorded(_ command: ModelResponseTaken, for replay: ReplayRecord) -> Outcome {
        let earlier = replay.taken.filter { command.candidates.contains($0.sequence) }
        if let repeated = earlier.first(where: { Bytes.equal($0.callID, command.caller.callID) }) {
            return .done(count: repeated.sequence)
        }
        let used = Set(earlier.map(\.sequence))
        guard let sequence = command.candidates.first(where: { !used.contains($0) }) else { return .done(count: 0) }
        var taken = TakenResponse()
        taken.sequence = sequence
        taken.callID = command.caller.callID
        var replay = replay
        replay.taken.append(taken)
        putReplay(replay)
        return .done(count: sequence)
    }

    mutating func reserve(_ command: BudgetReserved, forRun replay: ReplayRecord) -> Outcome {
        var replay = replay
        let budget = remainingBudget(ofBacktest: replay.job.backtest.backtest)
        var payer = ReservationRecord()
        payer.tenant = entry.tenant
        payer.backtest = replay.job.backtest.backtest
        payer.replay = replay.job.dueAt
        let outcome = reserve(command, among: &replay.job.lease.reservations, within: budget, for: payer)
        if case .rejected = outcome { return outcome }
        if outcome == .done(count: 0) { replay.job.lease.isOverBudget = true }
        putReplay(replay)
        return outcome
    }

    mutating func book(_ command: UsageReported, onRun place: BacktestPlace, ended: ReservationRecord?) -> Outcome {
        let number = Int(place.run)
        guard var backtest = ownBacktest(place.backtest), number < backtest.runs.count else { return .done(count: 0) }
        let cost = command.usage.costMicroUsd
        backtest.spentMicroUsd = backtest.spentMicroUsd.addingSaturated(cost)
        backtest.runs[number].spentMicroUsd = backtest.runs[number].spentMicroUsd.addingSaturated(cost)
        if var replay = replay(backtest.runs[number].replay), replay.job.backtest == place,
            ended?.replay == replay.job.dueAt
                || replay.job.lease.reservations.contains(where: { $0.id == command.reservation })
        {
            replay.job.lease.reservations.removeAll { $0.id == command.reservation }
            replay.madePaidCalls = true
            putReplay(replay)
            var call = ModelTotals()
            call.costMicroUsd = cost
            call.tokens = command.usage.inputTokens.addingSaturated(command.usage.outputTokens)
            call.milliseconds = command.milliseconds
            backtest.runs[number].after.add(call)
        }
        putBacktest(backtest)
        return .done(count: 1)
    }

    /// What the runs may still spend on model calls. Nil once the backtest has ended.
    public func remainingBudget(ofBacktest id: UInt64) -> RemainingBudget? {
        guard let backtest = backtest(id), backtest.isRunning else { return nil }
        var remaining = RemainingBudget(left: backtest.leftMicroUSD, owner: TaskKey(beforeTasksOf: backtest.tenant))
        let leases = backtest.openRuns.compactMap { replay(backtest.runs[Int($0)].replay)?.job.lease }
        remaining.unreserved = remaining.left.subtractingSaturated(reserved(of: .backtest(id)))
            .subtractingSaturated(reservedBudget(in: leases.flatMap(\.reservations)))
        return remaining
    }
}
