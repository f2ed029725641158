import JSON
import Storage
import Testing

@testable import Graph

/// The tests that use the shared ArcadeDB.
@Suite("Graph databases", .serialized)
struct DatabaseTests {}

extension DatabaseTests {
    /// `end` depends on `quick` and `slow`, which depend on `start`. Bob created `slow`.
    private func writeDiamond(_ fixture: Fixture) async throws {
        let both = [TestRun(), TestRun(step: 1, provider: "q", qualityPpm: 900_000)]
        let retried = [TestRun(status: "failed", qualityPpm: nil), TestRun(attempt: 2, provider: "q")]
        for task in [
            TestTask(id: "end", target: "x", dependsOn: ["quick", "slow", "deleted"], agents: ["a", "b"], runs: both),
            TestTask(id: "start", target: "x", agents: ["a", "b"], minutesAgo: 4, runs: both),
            TestTask(id: "quick", dependsOn: ["start"], minutesAgo: 3, runs: retried),
            TestTask(
                id: "slow", type: "scan", creator: "bob", dependsOn: ["start"], agents: ["c"], milliseconds: 9_000,
                minutesAgo: 2, runs: [TestRun()]),
            TestTask(id: "old", target: "x", minutesAgo: 31 * 1_440, runs: [TestRun()]),
            TestTask(id: "start", tenant: "other", runs: [TestRun()]),
        ] {
            try await fixture.write(task)
        }
    }

    @Test("queries about tasks give the expected rows on both databases")
    func taskQueries() async throws {
        try await Fixture.with { fixture in
            try await writeDiamond(fixture)
            try await fixture.synchronize()
            func run(_ query: GraphQuery, _ values: [GraphParameter: String], hiding: [String] = []) async throws
                -> JSONValue
            {
                try await fixture.response(GraphRequest(query, values, hiding: hiding), from: .neo4j)
            }
            var result = try await run(.dependencies, [.taskID: "quick"])
            #expect(result.column("task_id") == ["quick", "start", "end"] && result["truncated"] == false)
            #expect(result.column("relation") == ["self", "upstream", "downstream"])
            #expect(result.column("depends_on") == [["start"], [], ["quick"]])
            result = try await run(.dependencies, [.taskID: "end", .depth: "1"])
            #expect(result.column("task_id") == ["end", "quick", "slow"] && result["truncated"] == true)

            result = try await run(.criticalPath, [.taskID: "end"])
            #expect(result.column("task_id") == ["start", "slow", "end"])
            #expect(result.numbers("cumulative_seconds") == [1, 10, 11])
            result = try await run(.criticalPath, [.taskID: "end"], hiding: ["bob"])
            #expect(result.column("task_id") == ["start", "quick", "end"])

            result = try await run(.executionPath, [.taskID: "quick"])
            #expect(result.column("status") == ["failed", "completed"] && result.column("provider") == ["p", "q"])

            result = try await run(.similarTasks, [.taskID: "end"])
            #expect(result.column("task_id") == ["start", "quick"] && result.numbers("similarity") == [1, 0.375])

            result = try await run(.shortestPath, [.taskID: "quick", .otherTaskID: "slow"])
            #expect(result.column("name") == ["quick", "end", "slow"])
            result = try await run(.shortestPath, [.taskID: "old", .otherTaskID: "end"])
            #expect(result["summary"] == ["length": .null] && result["truncated"] == false)
            result = try await run(.shortestPath, [.taskID: "old", .otherTaskID: "end", .via: "all"])
            #expect(result.column("name") == ["old", "a", "end"])
        }
    }

    @Test("queries about agents give the expected rows on both databases")
    func agentQueries() async throws {
        try await Fixture.with { fixture in
            try await writeDiamond(fixture)
            try await fixture.synchronize()
            func run(_ query: GraphQuery, _ values: [GraphParameter: String] = [:]) async throws -> JSONValue {
                try await fixture.response(GraphRequest(query, values), from: .neo4j)
            }
            var result = try await run(.agentPerformance)
            #expect(result.column("agent_id") == ["a", "b", "c"] && result.column("runs") == [4, 2, 1])
            #expect(result.numbers("success_rate") == [0.75, 1, 1] && result.column("tokens") == [480, 240, 120])
            result = try await run(.agentPerformance, [.maxTasks: "2"])
            #expect(result.column("runs") == [1, 1, 1] && result["truncated"] == true)
            result = try await run(.bestAgents, [.taskType: "review"])
            #expect(result.column("agent_id") == ["a"] && result.numbers("score") == [0.625])
            result = try await run(.affinity)
            #expect(result.numbers("share") == [0.666667, 0.333333, 1])
            result = try await run(.collaboration)
            #expect(result.column("community") == [1, 1, 2] && result.column("tasks") == [3, 2, 1])
            #expect(result["edges"] == [["from": "agent:a", "to": "agent:b", "type": "WORKED_WITH", "weight": 2]])
            result = try await run(.blastRadius, [.provider: "p"])
            #expect(result.column("agent_id") == ["a", "c"] && result.column("failures") == [1, 0])
            #expect(result.numbers("share") == [0.75, 1] && result.column("other_providers") == [["q"], []])
        }
    }

    @Test("hiding a creator gives the same response as deleting their tasks")
    func hiddenCreators() async throws {
        try await Fixture.with { fixture in
            var history = RandomHistory(seed: 99)
            for _ in 0..<60 { try await history.changeTask(in: fixture) }
            try await fixture.synchronize()
            var requests = (0..<80).map { _ in history.request() }
            var hidden: [JSONValue] = []
            for index in requests.indices {
                requests[index].hiddenCreators = ["bob"]
                hidden.append(try await fixture.response(requests[index], from: .neo4j))
            }
            for task in history.tasks where task.creator == "bob" {
                try await fixture.delete(task.id, tenant: task.tenant)
            }
            for (var request, expected) in zip(requests, hidden) {
                request.hiddenCreators = []
                #expect(try await fixture.response(request) == expected)
            }
        }
    }

    @Test("queries work before the graph's migration")
    func olderSchema() async throws {
        try await Fixture.with(migrations: 8) { fixture in
            try await writeDiamond(fixture)
            #expect(await fixture.step() == .connecting)
            for query in GraphQuery.allCases {
                let values: [GraphParameter: String] = [
                    .taskID: "start", .otherTaskID: "end", .taskType: "review", .provider: "p",
                ]
                let result = try await fixture.response(GraphRequest(query, values), from: .postgresql)
                #expect(result["rows"]?.arrayValue?.first?.objectValue?.count == query.columns.count)
            }
        }
    }
}
