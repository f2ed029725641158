/// A task with its neighbours' names.
struct TaskSummary {
    static let sqlColumns = """
        t.task_id, t.title, t.task_type, t.status, t.priority, t.created_by, t.created_at, t.duration_milliseconds,
        t.target, t.assigned_agents, t.depends_on
        """
    static let cypherColumns = """
        t.task_id, t.title, t.task_type, t.status, t.priority, t.created_by, t.created_us, t.duration_ms,
        head([(t)-[:TARGETS]->(x:Target) WHERE x.amas_key IS NOT NULL | x.uri]),
        [(t)-[:ASSIGNED_TO]->(a:Agent) WHERE a.amas_key IS NOT NULL | a.agent_id],
        [(t)-[:DEPENDS_ON]->(d:Task) WHERE d.amas_key IS NOT NULL | d.task_id]
        """

    let id: String
    let title: String
    let type: String
    let status: String
    let priority: Int64
    let creator: String
    let createdAt: Int64
    let milliseconds: Int64?
    let target: String?
    let agents: [String]
    /// May name hidden or deleted tasks, so show only those that were also read.
    let dependencies: [String]

    init(_ row: inout Row) throws {
        (id, title, type, status) = try (row.text(), row.text(), row.text(), row.text())
        (priority, creator, createdAt) = try (row.integer(), row.text(), row.integer())
        (milliseconds, target) = try (row.optionalInteger(), row.optionalText())
        (agents, dependencies) = try (row.texts(), row.texts())
    }
}

/// One attempt at one step.
struct Run {
    /// Only these count in statistics.
    static let finishedStatuses = ["completed", "failed"]
    static let sqlColumns = """
        e.agent, e.step, e.attempt, e.step_id, e.status, e.provider, e.started_at, e.completed_at,
        e.duration_milliseconds, e.quality_ppm,
        least(e.input_tokens::numeric + e.output_tokens, \(Int64.max))::bigint, e.cost_micro_usd
        """
    static let cypherColumns = """
        a.agent_id, e.step, e.attempt, e.step_id, e.status, e.provider, e.started_us, e.completed_us,
        e.duration_ms, e.quality_ppm, e.tokens, e.cost_micro_usd
        """

    let agent: String
    let step: Int64
    let attempt: Int64
    let stepID: String
    let status: String
    let provider: String?
    let startedAt: Int64?
    let completedAt: Int64?
    let milliseconds: Int64
    let qualityPpm: Int64?
    let tokens: Int64
    let costMicroUSD: Int64

    init(_ row: inout Row) throws {
        (agent, step, attempt, stepID) = try (row.text(), row.integer(), row.integer(), row.text())
        (status, provider) = try (row.text(), row.optionalText())
        (startedAt, completedAt) = try (row.optionalInteger(), row.optionalInteger())
        (milliseconds, qualityPpm) = try (row.integer(), row.optionalInteger())
        (tokens, costMicroUSD) = try (row.integer(), row.integer())
    }
}

/// The finished runs of one agent, task type and provider that have the same status.
struct RunGroup {
    let agent: String
    let taskType: Name
    let provider: String?
    let isCompleted: Bool
    let runs: Int64
    let scoredRuns: Int64
    let qualityPpm: Int64
    let milliseconds: Int64
    let tokens: Int64
    let costMicroUSD: Int64

    init(_ row: inout Row) throws {
        (agent, taskType, provider) = try (row.text(), Name(row.text()), row.optionalText())
        (isCompleted, runs, scoredRuns) = try (row.text() == "completed", row.integer(), row.integer())
        (qualityPpm, milliseconds) = try (row.integer(), row.integer())
        (tokens, costMicroUSD) = try (row.integer(), row.integer())
    }
}

extension [RunGroup] {
    var runs: Int64 { sum(\.runs) }
    var failures: Int64 { runs - completed.runs }
    var successRate: Double { Double(completed.runs) / Double(runs) }
    /// Means are those of the completed runs.
    var quality: Double? { completed.mean(\.qualityPpm, per: \.scoredRuns).map { $0 / 1e6 } }
    var meanSeconds: Double? { completed.mean(\.milliseconds, per: \.runs).map { $0 / 1e3 } }

    func sum(_ value: (RunGroup) -> Int64) -> Int64 { Int64(clamping: reduce(Int128(0)) { $0 + Int128(value($1)) }) }

    private var completed: [RunGroup] { filter(\.isCompleted) }

    private func mean(_ value: (RunGroup) -> Int64, per count: (RunGroup) -> Int64) -> Double? {
        sum(count) == 0 ? nil : Double(sum(value)) / Double(sum(count))
    }
}
