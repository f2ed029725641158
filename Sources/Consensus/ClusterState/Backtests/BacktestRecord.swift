import SwiftProtobuf

extension BacktestRecord {
    private static let prefix = "backtest_"

    /// The ID that users see.
    public var name: String { Self.name(of: id) }
    public var isRunning: Bool { endedWall == 0 }

    public static func name(of id: UInt64) -> String { prefix + String(id, radix: 16) }

    public static func id(named name: String) -> UInt64? {
        name.hasPrefix(prefix) ? UInt64(name.dropFirst(prefix.count), radix: 16) : nil
    }

    /// With a scorer, half of the budget is for the runs and half for their scores.
    private var scoringBudget: UInt64 { spec.scorer.isEmpty ? 0 : spec.budgetMicroUsd / 2 }

    /// What the runs' model calls may still cost.
    var leftMicroUSD: UInt64 { (spec.budgetMicroUsd - scoringBudget).subtractingSaturated(spentMicroUsd) }

    /// A share of what earlier scorers have neither spent nor been given.
    var nextScoreBudget: UInt64 {
        let taken = runs.reduce(UInt64(0)) { $0.addingSaturated($1.scoreMicroUsd) }
        return scoringBudget.subtractingSaturated(taken) / UInt64(BacktestLimits.openRuns)
    }

    /// The cost of a run's model calls and of its finished scorer.
    public func spent(onRun number: Int) -> UInt64 {
        runs[number].spentMicroUsd.addingSaturated(openRuns.contains(UInt32(number)) ? 0 : runs[number].scoreMicroUsd)
    }

    func isValid(_ limits: Limits) -> Bool {
        nextRun <= runs.count && openRuns.allSatisfy { $0 < nextRun }
            && runs.allSatisfy { $0.isValid(tenant: tenant, limits) }
    }
}

extension BacktestSpec {
    /// The prompt and the model under test.
    public var instructions: Instructions {
        var instructions = Instructions()
        instructions.prompt = prompt
        instructions.model = model
        instructions.isPromptDefault = isPromptDefault
        instructions.isModelDefault = isModelDefault
        return instructions
    }
}

extension BacktestRun {
    func isValid(tenant: String, _ limits: Limits) -> Bool {
        TaskKey(tenant: tenant, id: taskID) != nil && step < limits.stepCount
    }
}

extension BacktestReport {
    /// Fits the comparison of any backtest.
    private static let failureBytes = 900

    init(failure message: String) {
        self.init()
        outcomeCode = .failed
        comparison.message = String(decoding: message.utf8.prefix(Self.failureBytes), as: UTF8.self)
    }
}

extension BacktestComparison {
    public var byteCount: Int { CanonicalEncoder.bytes(of: self).count }
}

extension ModelTotals {
    public mutating func add(_ other: ModelTotals) {
        costMicroUsd = costMicroUsd.addingSaturated(other.costMicroUsd)
        tokens = tokens.addingSaturated(other.tokens)
        milliseconds = milliseconds.addingSaturated(other.milliseconds)
    }
}
