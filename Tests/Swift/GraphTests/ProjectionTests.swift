import Bolt
import JSON
import Postgres
import Storage
import Telemetry
import TestSupport
import Testing

@testable import Graph

extension DatabaseTests {
    @Test("both databases give equal responses throughout a random history", arguments: [1, 2, 3] as [UInt64])
    func randomHistories(seed: UInt64) async throws {
        try await Fixture.with(version: seed == 1 ? BoltVersion(4, 4) : BoltVersion(5, 4)) { fixture in
            var history = RandomHistory(seed: seed)
            var saved: [TestTask] = []
            try await fixture.saveDatabase()
            for round in 1...150 {
                switch history.random.below(100) {
                case 0..<50: try await history.changeTask(in: fixture)
                case 50..<53: try await history.writeAhead(in: fixture)
                case 53..<62: try await history.deleteTask(in: fixture)
                case 62..<85: await fixture.step()
                case 85..<88: fixture.setOutage(true)
                case 88..<92: fixture.setOutage(false)
                case 92: try await fixture.cypher("MATCH (n) DETACH DELETE n")
                case 93: try await fixture.service.requestRebuild(of: Fixture.cluster)
                case 94: try await fixture.pruneDeletions()
                case 95:
                    try await fixture.restoreDatabase()
                    history.tasks = saved
                default:
                    try await fixture.saveDatabase()
                    saved = history.tasks
                }
                try await fixture.response(history.request())
                guard round % 30 == 0 else { continue }
                fixture.setOutage(false)
                try await fixture.synchronize()
                try await expectSameGraph(fixture)
                for _ in 0..<20 { try await fixture.response(history.request(), from: .neo4j) }
            }
        }
    }

    /// Compares what no query shows: that nothing is left over, and the counts of `USED`.
    private func expectSameGraph(_ fixture: Fixture) async throws {
        let finished = "FROM task_executions WHERE provider IS NOT NULL AND status IN ('completed', 'failed')"
        for (cypher, sql) in [
            ("(n:Task) RETURN count(n)", "count(*) FROM tasks"),
            ("(n:Target) RETURN count(n)", "count(DISTINCT (tenant, target)) FROM tasks WHERE target IS NOT NULL"),
            ("(n:User) RETURN count(n)", "count(DISTINCT (tenant, created_by)) FROM tasks"),
            ("(n:Agent) RETURN count(n)", "count(DISTINCT (tenant, a)) FROM tasks, unnest(assigned_agents) a"),
            ("(n:Provider) RETURN count(n)", "count(DISTINCT (tenant, provider)) \(finished)"),
            ("()-[e:EXECUTED]->() RETURN count(e)", "count(*) FROM task_executions"),
            ("()-[e:CREATED]->() RETURN count(e)", "count(*) FROM tasks"),
            (
                "()-[e:DEPENDS_ON]->() RETURN count(e)",
                "count(*) FROM tasks t JOIN tasks d ON d.tenant = t.tenant AND d.task_id = ANY (t.depends_on)"
            ),
            ("()-[e:USED]->() RETURN count(e)", "count(DISTINCT (tenant, agent, provider)) \(finished)"),
            ("()-[e:USED]->() RETURN sum(e.calls)", "count(*) \(finished)"),
            ("()-[e:USED]->() RETURN sum(e.failures)", "count(*) \(finished) AND status = 'failed'"),
        ] {
            let expected: Int64 = try await fixture.sql("SELECT \(sql)")[0].decode(at: 0)
            #expect(try await fixture.cypher("MATCH \(cypher)") == [[.integer(expected)]], "\(cypher)")
        }
    }

    @Test("PostgreSQL responds while the graph is behind or unreachable, and the graph catches up without a rebuild")
    func outage() async throws {
        try await Fixture.with { fixture in
            let request = GraphRequest(.agentPerformance)
            try await fixture.synchronize()
            try await fixture.write(TestTask(id: "first", runs: [TestRun()]))
            try await fixture.response(request, from: .postgresql)
            #expect(await fixture.step(isLeader: false) == .behind)
            try await fixture.synchronize()
            fixture.setOutage(true)
            try await fixture.response(request, from: .postgresql)
            #expect(await fixture.step() == .unavailable)
            try await fixture.write(TestTask(id: "second", runs: [TestRun()]))
            fixture.setOutage(false)
            try await fixture.synchronize()
            #expect(try await fixture.response(request, from: .neo4j).column("runs") == [2])
            #expect(fixture.metrics.rebuilds.total == 1 && fixture.metrics.projectedTasks.total == 2)
        }
    }

    @Test("a database that went back in time is noticed even after its watermark has recovered")
    func lostChanges() async throws {
        try await Fixture.with { fixture in
            try await fixture.synchronize()
            try await fixture.saveDatabase()
            try await fixture.write(TestTask(id: "lost", agents: ["a"], runs: [TestRun()]))
            try await fixture.synchronize()
            try await fixture.restoreDatabase()
            try await fixture.write(TestTask(id: "kept", agents: ["b"], runs: [TestRun()]))
            try await fixture.response(GraphRequest(.agentPerformance), from: .postgresql)
            try await fixture.synchronize()
            #expect(try await fixture.cypher("MATCH (t:Task) RETURN t.task_id") == [["kept"]])

            try await fixture.sql(
                """
                UPDATE tasks SET status = 'cancelled', error_details = '{"reason": "lost_in_recovery"}'
                """)
            try await fixture.synchronize()
            #expect(try await fixture.cypher("MATCH (t:Task) RETURN t.status") == [["cancelled"]])
        }
    }

    @Test("another cluster's graph is refused, and a rebuild for a new generation keeps foreign nodes")
    func ownership() async throws {
        try await Fixture.with { fixture in
            try await fixture.cypher("CREATE (:User {user_id: 'alice'})-[:CREATED]->(:Task {task_id: 'foreign'})")
            try await fixture.write(TestTask(id: "own", runs: [TestRun()]))
            try await fixture.synchronize()
            let tasks = "MATCH (:User)-[:CREATED]->(t:Task) RETURN t.task_id ORDER BY t.task_id"

            try await fixture.cypher("MATCH (c:AmasCursor) SET c.cluster_id = 'staging'")
            try await fixture.service.requestRebuild(of: Fixture.cluster)
            try await fixture.response(GraphRequest(.affinity), from: .postgresql)
            #expect(await fixture.step() == .refused)
            #expect(try await fixture.cypher(tasks) == [["foreign"], ["own"]])

            try await fixture.cypher("MATCH (c:AmasCursor) SET c.cluster_id = 'graph-tests'")
            try await fixture.synchronize()
            try await fixture.synchronize(as: ClusterIdentity(clusterID: "graph-tests", generation: 2))
            #expect(try await fixture.cypher(tasks) == [["foreign"], ["own"]])
            #expect(fixture.metrics.rebuilds.total == 3)
        }
    }

    @Test("two writers at once leave a correct graph")
    func concurrentWriters() async throws {
        try await Fixture.with { fixture in
            var history = RandomHistory(seed: 5)
            try await fixture.synchronize()
            for _ in 0..<10 {
                for _ in 0..<5 { try await history.changeTask(in: fixture) }
                async let other = fixture.step()
                _ = await (fixture.step(), other)
            }
            try await fixture.synchronize()
            try await expectSameGraph(fixture)
        }
    }

    @Test("the background service follows PostgreSQL until it is cancelled")
    func backgroundService() async throws {
        try await Fixture.with { fixture in
            let service = Task {
                let role = GraphService.Role(cluster: Fixture.cluster, isLeader: true)
                var progress = GraphService.Progress()
                while !Task.isCancelled {
                    try? await Task.sleep(for: fixture.service.synchronize(as: role, &progress))
                }
            }
            for count in 1...2 {
                try await fixture.write(TestTask(id: "t\(count)"))
                let end = ContinuousClock.now + Fixture.timeout
                while Int(fixture.metrics.projectedTasks.total) < count {
                    try #require(ContinuousClock.now < end)
                    try await Task.sleep(for: .milliseconds(20))
                }
            }
            service.cancel()
            await service.value
        }
    }
}
