import APICore
import APISupport
import ClusterState
import JSON
import Telemetry

/// The body of `POST /api/v1/backtests`.
struct BacktestRequest {
    enum Tasks {
        case named([String])
        /// The newest that were created since then.
        case recent(since: WallTime, limit: Int)
    }

    static let fields = [
        "agent", "task_ids", "since", "limit", "budget_usd", "version", "model", "prompt", "scorer", "repeat",
    ]
    private static let defaultLimit: Int64 = 100
    private static let secondsByUnit: [Character: Int64] = ["s": 1, "m": 60, "h": 3_600, "d": 86_400, "w": 604_800]

    let agent: String
    let tasks: Tasks
    let budgetMicroUSD: UInt64
    let version: String?
    let model: String?
    let prompt: String?
    let scorer: String?
    /// The control runs for each task.
    let repeats: Int

    init(_ body: BodyFields, limits: APILimits, now: WallTime) throws(Problem) {
        var fields = body
        let identifier = 1...Limits.version1.identifierBytes
        agent = fields.requiredText("agent", identifier)
        version = fields.workerVersion()
        model = fields.text("model", 1...limits.agentNameBytes)
        prompt = fields.text("prompt", 0...limits.agentPromptBytes)
        scorer = fields.text("scorer", identifier)
        repeats = Int(fields.integer("repeat", 0...Int64(BacktestLimits.repeats)) ?? 0)
        fields.require("budget_usd")
        let dollars = fields.number("budget_usd", 0...Int(limits.budgetUSD)) ?? 0
        budgetMicroUSD = UInt64((dollars * 1_000_000).rounded())
        let ids = fields.texts("task_ids", identifier, atMost: BacktestLimits.runs)
        let since = fields.text("since", identifier)
        let limit = fields.integer("limit", 1...Int64(BacktestLimits.runs))
        try fields.check()
        if scorer != nil, dollars < 0.001 { throw .invalid("budget_usd", "must be at least 0.001 with a scorer") }
        if let ids {
            guard since == nil, limit == nil else {
                throw .invalid("task_ids", "cannot be combined with since or limit")
            }
            guard !ids.isEmpty else { throw .invalid("task_ids", "must name at least one task") }
            var seen: Set<String> = []
            tasks = .named(ids.filter { seen.insert($0).inserted })
            return
        }
        guard let since else { throw .invalid("since", "give since or task_ids") }
        guard let time = WallTime(rfc3339: since) ?? Self.time(since, before: now) else {
            throw .invalid("since", "must be an RFC 3339 time, or a duration such as 12h or 7d")
        }
        tasks = .recent(since: time, limit: Int(limit ?? Self.defaultLimit))
    }

    private static func time(_ duration: String, before now: WallTime) -> WallTime? {
        guard let unit = duration.last.flatMap({ secondsByUnit[$0] }), let count = UInt32(duration.dropLast()) else {
            return nil
        }
        let seconds = min(Int64(count) * unit, now.microsecondsSince1970 / 1_000_000)
        return WallTime(microsecondsSince1970: now.microsecondsSince1970 - seconds * 1_000_000)
    }
}
