import APICore
import APISupport
import ClusterState
import JSON
import Workers

extension Schemas {
    static let backtestOutcomes = BacktestOutcomeCode.allCases.compactMap(\.name)

    static let backtests: [NamedSchema] = [
        ("BacktestRequest", backtestRequest),
        ("Backtest", record(backtestSummary.merging(backtestDetails) { $1 })),
        ("BacktestList", record(["backtests": list(of: record(backtestSummary))])),
        ("BacktestComparison", record(runOutcome.merging(["rows": list(of: comparisonRow)]) { $1 })),
    ]

    static let jobBacktest = record([
        "backtest_id": string, "model_checkpoints": list(of: string), "recorded_version": nullable(string),
    ])

    static let reportedStream = object(
        ["same": boolean, "before": text(0...WorkRoutes.outputBytes), "after": text(0...WorkRoutes.outputBytes)],
        required: ["same"], isClosed: true)

    static let reportedCall = object(
        [
            "name": text(WorkRoutes.reportedNameBytes), "recorded": anything, "before": anything, "value": anything,
            "error": anything, "arguments": anything,
        ], required: ["name"], isClosed: true)

    private static let backtestIdentifier = text(1...Limits.version1.identifierBytes)

    private static let backtestRequest = object(
        [
            "agent": backtestIdentifier, "task_ids": set(of: backtestIdentifier, 1...BacktestLimits.runs),
            "since": [
                "type": "string", "description": "An RFC 3339 time or a duration such as 7d. Not with task_ids.",
            ],
            "limit": whole(1...BacktestLimits.runs),
            "budget_usd": ["type": "number", "minimum": 0, "maximum": .number(limits.budgetUSD)],
            "version": workerVersion, "model": text(1...limits.agentNameBytes),
            "prompt": text(0...limits.agentPromptBytes), "scorer": backtestIdentifier,
            "repeat": whole(0...BacktestLimits.repeats),
        ], required: ["agent", "budget_usd"], isClosed: true)

    private static let backtestSummary: [String: JSONValue] = [
        "backtest_id": string, "agent": string, "status": word(["running", "completed", "cancelled"]),
        "created_by": string, "created_at": time, "completed_at": nullable(time), "version": nullable(string),
        "model": string, "scorer": nullable(string), "budget_usd": number, "spent_usd": number, "total": integer,
        "finished": integer, "outcomes": outcomeCounts, "overrides": list(of: string),
        "control": nullable(
            record(["version": nullable(string), "total": integer, "finished": integer, "outcomes": outcomeCounts])),
    ]

    private static let backtestDetails: [String: JSONValue] = [
        "prompt": string, "runs": list(of: backtestRun), "control_runs": list(of: backtestRun),
    ]

    private static let outcomeCounts = record(Dictionary(uniqueKeysWithValues: backtestOutcomes.map { ($0, integer) }))

    private static let runOutcome: [String: JSONValue] = [
        "task_id": string, "subject": nullable(string), "outcome": nullable(word(backtestOutcomes)),
        "first_difference": nullable(record(["checkpoint": nullable(string), "message": string])),
    ]

    private static let modelTotals = record(["cost_usd": number, "tokens": integer, "model_seconds": number])

    private static let backtestRun = record(
        runOutcome.merging([
            "number": integer, "before": modelTotals, "after": modelTotals, "spent_usd": number,
            "score": nullable(number), "score_task_id": nullable(string),
        ]) { $1 })

    private static let comparisonRow = record(["name": string, "before": nullable(string), "after": nullable(string)])
}
