import Bolt
import Storage
import Telemetry

/// Applies one batch inside a transaction. Existing edges are updated in place, so a concurrent query never misses one.
struct BatchWriter {
    private struct Attempt: Hashable {
        let step: Int64
        let attempt: Int64
    }

    private struct ProviderUse: Hashable {
        let tenant: String
        let agent: String
        let provider: String
    }

    private struct StoredRun {
        let revision: Int64
        let use: ProviderUse?
        let status: String
    }

    private let transaction: BoltTransaction
    private let directory: GraphDirectory
    /// The batch's tasks that are in the graph.
    private var stored: [Name: (revision: Int64, runs: [Attempt: StoredRun])] = [:]
    private var usageChanges: [ProviderUse: (calls: Int, failures: Int)] = [:]
    /// Keys of nodes that may have lost their last edge.
    private var orphans: [BoltValue] = []

    init(_ transaction: BoltTransaction, directory: GraphDirectory) {
        (self.transaction, self.directory) = (transaction, directory)
    }

    /// - Returns: the number of tasks that were written.
    mutating func apply(_ changes: Changes, feed: ChangeFeed, cluster: ClusterIdentity) async throws -> Int {
        try await load(Set(changes.deleted + changes.tasks.map(\.key)))
        try await remove(changes.deleted)
        let changed = changes.tasks.filter { stored[$0.key]?.revision != $0.revision }
        let added = changed.filter { stored[$0.key] == nil }
        try await writeTasks(changed)
        try await writeAgents(of: changed)
        try await link(added, dependents: feed.dependencies(on: added, of: cluster))
        try await writeRuns(of: changed)
        try await writeUsage()
        for label in ["Target", "User", "Agent", "Provider"] {
            try await run("MATCH (n:\(label) {amas_key: row}) WHERE NOT (n)--() DELETE n", orphans)
        }
        return changed.count
    }

    /// Runs the statement for each element, which it sees as `row`.
    @discardableResult
    private func run(_ cypher: String, _ rows: [BoltValue]) async throws -> [BoltRecord] {
        if rows.isEmpty { return [] }
        return try await transaction.run(BoltStatement("UNWIND $rows AS row \(cypher)", ["rows": .list(rows)]))
    }

    private mutating func load(_ keys: Set<Name>) async throws {
        let records = try await run(
            """
            MATCH (t:Task {amas_key: row})
            OPTIONAL MATCH (t)<-[e:EXECUTED]-(a:Agent) WHERE a.amas_key IS NOT NULL
            RETURN row, t.revision, t.amas_tenant, a.agent_id, e.step, e.attempt, e.revision, e.provider, e.status
            """, keys.map(\.value))
        for var row in records.map(Row.init) {
            let (key, revision, tenant) = (Name(try row.text()), try row.integer(), try row.text())
            if stored[key] == nil { stored[key] = (revision, [:]) }
            guard let agent = try row.optionalText() else { continue }
            let attempt = try Attempt(step: row.integer(), attempt: row.integer())
            stored[key]?.runs[attempt] = try StoredRun(
                revision: row.integer(),
                use: row.optionalText().map { ProviderUse(tenant: tenant, agent: agent, provider: $0) },
                status: row.text())
        }
    }

    private mutating func remove(_ keys: [Name]) async throws {
        let present = keys.filter { stored[$0] != nil }
        for key in present {
            for run in (stored.removeValue(forKey: key)?.runs ?? [:]).values { count(run.use, run.status, by: -1) }
        }
        orphans += try await run(
            "MATCH (:Task {amas_key: row})--(n) WHERE n.amas_key IS NOT NULL AND NOT n:Task RETURN DISTINCT n.amas_key",
            present.map(\.value)
        ).joined()
        try await run("MATCH (t:Task {amas_key: row}) DETACH DELETE t", present.map(\.value))
    }

    private mutating func count(_ use: ProviderUse?, _ status: String, by amount: Int) {
        guard let use, Run.finishedStatuses.contains(status) else { return }
        usageChanges[use, default: (0, 0)].calls += amount
        if status == "failed" { usageChanges[use]?.failures += amount }
    }

    private func writeTasks(_ tasks: [ChangedTask]) async throws {
        try await run(
            "MERGE (t:Task {amas_key: row.key}) SET t += row.properties, t.created_at = datetime(row.created_at)",
            tasks.map { change in
                let task = change.task
                let properties: BoltValue = [
                    "amas_tenant": .string(change.tenant), "revision": .integer(change.revision),
                    "task_id": .string(task.id), "title": .string(task.title), "task_type": .string(task.type),
                    "status": .string(task.status), "priority": .integer(task.priority),
                    "created_by": .string(task.creator), "created_us": .integer(task.createdAt),
                    "duration_ms": BoltValue(task.milliseconds),
                ]
                return ["key": change.key.value, "properties": properties, "created_at": time(task.createdAt)]
            })
    }

    private func writeAgents(of tasks: [ChangedTask]) async throws {
        var rows: [Name: BoltValue] = [:]
        for change in tasks {
            for id in change.task.agents + change.runs.map(\.run.agent) {
                let key = Name(tenant: change.tenant, id)
                guard rows[key] == nil else { continue }
                let agent = directory.agent(change.tenant, id)
                rows[key] = [
                    "amas_key": key.value, "agent_id": .string(id), "name": .string(agent?.name ?? id),
                    "type": agent?.isBuiltIn == true ? "built_in" : "custom",
                    "status": agent == nil ? "removed" : "active",
                ]
            }
        }
        try await run("MERGE (a:Agent {amas_key: row.amas_key}) SET a += row", Array(rows.values))
    }

    /// Creates the edges that never change. A dependency gets its edge when the second of its tasks is added.
    private func link(_ added: [ChangedTask], dependents: [Dependency]) async throws {
        func rows(_ names: (TaskSummary) -> [String]) -> [BoltValue] {
            added.flatMap { change in
                names(change.task).map {
                    ["task": change.key.value, "key": Name(tenant: change.tenant, $0).value, "name": .string($0)]
                }
            }
        }
        let task = "MATCH (t:Task {amas_key: row.task})"
        try await run(
            "\(task) MERGE (u:User {amas_key: row.key}) ON CREATE SET u.user_id = row.name CREATE (u)-[:CREATED]->(t)",
            rows { [$0.creator] })
        try await run(
            "\(task) MERGE (x:Target {amas_key: row.key}) ON CREATE SET x.uri = row.name CREATE (t)-[:TARGETS]->(x)",
            rows { $0.target.map { [$0] } ?? [] })
        try await run("\(task) MATCH (a:Agent {amas_key: row.key}) CREATE (t)-[:ASSIGNED_TO]->(a)", rows(\.agents))
        let own = added.flatMap { change in
            change.task.dependencies.map { Dependency(task: change.key, on: Name(tenant: change.tenant, $0)) }
        }
        try await run(
            "\(task) MATCH (d:Task {amas_key: row.on}) CREATE (t)-[:DEPENDS_ON]->(d)",
            Set(own + dependents).map { ["task": $0.task.value, "on": $0.on.value] })
    }

    private mutating func writeRuns(of tasks: [ChangedTask]) async throws {
        var (created, updated): ([BoltValue], [BoltValue]) = ([], [])
        for change in tasks {
            for (revision, run) in change.runs {
                let old = stored[change.key]?.runs[Attempt(step: run.step, attempt: run.attempt)]
                guard old?.revision != revision else { continue }
                if let old { count(old.use, old.status, by: -1) }
                let use = run.provider.map { ProviderUse(tenant: change.tenant, agent: run.agent, provider: $0) }
                count(use, run.status, by: 1)
                let row: BoltValue = [
                    "task": change.key.value, "agent": Name(tenant: change.tenant, run.agent).value,
                    "started_at": time(run.startedAt), "completed_at": time(run.completedAt),
                    "properties": properties(of: run, revision: revision),
                ]
                if old == nil { created.append(row) } else { updated.append(row) }
            }
        }
        let assignment = """
            SET e += row.properties, e.started_at = datetime(row.started_at), e.completed_at = datetime(row.completed_at)
            """
        try await run(
            """
            MATCH (t:Task {amas_key: row.task}) MATCH (a:Agent {amas_key: row.agent})
            CREATE (a)-[e:EXECUTED]->(t) \(assignment)
            """, created)
        try await run(
            """
            MATCH (t:Task {amas_key: row.task})<-[e:EXECUTED]-(a:Agent)
            WHERE a.amas_key IS NOT NULL AND e.step = row.properties.step AND e.attempt = row.properties.attempt
            \(assignment)
            """, updated)
    }

    /// Queries use the integers, whose sums do not depend on the order. The decimals are for people.
    private func properties(of run: Run, revision: Int64) -> BoltValue {
        [
            "revision": .integer(revision), "step": .integer(run.step), "attempt": .integer(run.attempt),
            "step_id": .string(run.stepID), "status": .string(run.status), "provider": BoltValue(run.provider),
            "started_us": BoltValue(run.startedAt), "completed_us": BoltValue(run.completedAt),
            "duration_ms": .integer(run.milliseconds), "quality_ppm": BoltValue(run.qualityPpm),
            "tokens": .integer(run.tokens), "cost_micro_usd": .integer(run.costMicroUSD),
            "success": .bool(run.status == "completed"), "duration": .float(Double(run.milliseconds) / 1e3),
            "quality_score": run.qualityPpm.map { .float(Double($0) / 1e6) } ?? .null,
            "cost_usd": .float(Double(run.costMicroUSD) / 1e6),
        ]
    }

    private mutating func writeUsage() async throws {
        var rows: [BoltValue] = []
        for (use, change) in usageChanges where change != (0, 0) {
            let provider = Name(tenant: use.tenant, use.provider).value
            if change.calls < 0 { orphans.append(provider) }
            rows.append([
                "agent": Name(tenant: use.tenant, use.agent).value, "provider": provider, "id": .string(use.provider),
                "tier": BoltValue(directory.providerTier(use.provider).map { Int64($0) }),
                "calls": BoltValue(change.calls), "failures": BoltValue(change.failures),
            ])
        }
        try await run(
            """
            MATCH (a:Agent {amas_key: row.agent})
            MERGE (p:Provider {amas_key: row.provider}) SET p.id = row.id, p.tier = row.tier
            MERGE (a)-[u:USED]->(p)
            SET u.calls = coalesce(u.calls, 0) + row.calls, u.failures = coalesce(u.failures, 0) + row.failures
            WITH u WHERE u.calls = 0 DELETE u
            """, rows)
    }

    private func time(_ microseconds: Int64?) -> BoltValue {
        BoltValue(microseconds.map { WallTime(microsecondsSince1970: $0).rfc3339 })
    }
}

extension Name {
    var value: BoltValue { .string(text) }
}
