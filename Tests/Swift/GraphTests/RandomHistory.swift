import TestSupport

@testable import Graph

/// Changes and requests drawn from few values, so that tasks have much in common.
struct RandomHistory {
    /// The last two are equal as Swift strings and different in the databases.
    private static let creators = ["alice", "bob", "caf\u{E9}", "cafe\u{301}"]
    private static let types = ["review", "scan", "caf\u{E9}", "cafe\u{301}"]
    private static let targets = [nil, "x", "'}) DETACH DELETE n //", "caf\u{E9}", "cafe\u{301}", "日本😀"]
    private static let agents = ["a", "b", "c", "d", "e"]

    var random: SeededGenerator
    var tasks: [TestTask] = []
    private var count = 0

    init(seed: UInt64) { random = SeededGenerator(seed: seed) }

    /// Creates, advances or runs again.
    mutating func changeTask(in fixture: Fixture) async throws {
        if tasks.isEmpty || random.chance(45) {
            count += 1
            tasks.append(newTask(id: "t\(count)"))
        }
        let index = random.chance(50) ? tasks.count - 1 : random.below(tasks.count)
        var task = tasks[index]
        if task.status == "executing" {
            for place in task.runs.indices where task.runs[place].status == "running" {
                task.runs[place].status = random.element(of: ["completed", "completed", "failed", "interrupted"])
                task.runs[place].provider = random.element(of: [nil, "p", "p", "q"])
                task.runs[place].qualityPpm = random.chance(80) ? Int64(random.below(1_000_001)) : nil
            }
            (task.status, task.milliseconds) = (
                random.element(of: ["completed", "failed"]), Int64(random.below(4) * 500)
            )
        } else {
            let attempt = (task.runs.last?.attempt ?? 0) + 1
            task.runs += task.agents.indices.map {
                TestRun(step: $0, attempt: attempt, status: "running", provider: nil, qualityPpm: nil)
            }
            (task.status, task.milliseconds) = ("executing", nil)
        }
        tasks[index] = task
        try await fixture.write(task)
    }

    /// Several tasks of one log entry, of which the watermark knows nothing yet.
    mutating func writeAhead(in fixture: Fixture) async throws {
        for _ in 0...random.below(10) {
            count += 1
            let task = newTask(id: "t\(count)")
            tasks.append(task)
            try await fixture.write(task, advances: false)
        }
    }

    /// Sometimes the ID is then used again.
    mutating func deleteTask(in fixture: Fixture) async throws {
        guard !tasks.isEmpty else { return }
        let old = tasks.remove(at: random.below(tasks.count))
        try await fixture.delete(old.id, tenant: old.tenant)
        guard random.chance(25) else { return }
        var task = newTask(id: old.id)
        task.tenant = old.tenant
        tasks.append(task)
        try await fixture.write(task)
    }

    private mutating func newTask(id: String) -> TestTask {
        let dependencies = (0..<random.below(4)).map { _ in "t\(max(1, count - random.below(8)))" }
        return TestTask(
            id: id, tenant: random.chance(10) ? "other" : "default", type: random.element(of: Self.types),
            creator: random.element(of: Self.creators), target: random.element(of: Self.targets),
            dependsOn: Set(dependencies).subtracting([id]).sorted(),
            agents: Array(Self.agents.shuffled(using: &random).prefix(1 + random.below(3))), status: "pending",
            milliseconds: nil, minutesAgo: Int64(random.below(12)) * 3 * 1_440)
    }

    mutating func request() -> GraphRequest {
        let query = random.element(of: GraphQuery.allCases)
        var values: [GraphParameter: String] = [:]
        for parameter in query.parameters where query.requiredParameters.contains(parameter) || random.chance(35) {
            switch parameter.kind {
            case .word(let words): values[parameter] = random.element(of: words)
            case .integer: values[parameter] = "\(1 + random.below(10))"
            case .time: break
            case .text where parameter == .taskType: values[parameter] = random.element(of: Self.types)
            case .text where parameter == .provider: values[parameter] = random.element(of: ["p", "q"])
            case .text: values[parameter] = "t\(1 + random.below(max(1, count)))"
            }
        }
        return GraphRequest(
            query, values, hiding: random.chance(30) ? [random.element(of: Self.creators)] : [],
            tenant: random.chance(5) ? "other" : "default")
    }
}
