import ArgumentParser
import FoundationEssentials
import Glibc

/// The same small task submitted, run and answered by our cluster and, in turn with it, by two task queues on Redis.
struct TasksLoad: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "tasks", abstract: "Measures tasks from their submission to their result.")
    @Option(help: "URL of an AMAS node.") var ours: String
    @Option(help: "The cluster directory.") var data: String
    @Option(help: "Its API key.") var key: String
    @Option(help: "A task type handled by an agent with the `markers` tool.") var type: String
    @Option(help: "Runs cluster/benchmarks/tasks/queues.py.") var queues: String
    @Option(help: "Where Redis, Dramatiq and Celery run.") var queuesFolder: String
    @Option(help: "Dramatiq's version.") var dramatiq: String
    @Option(help: "Celery's version.") var celery: String
    @Option(help: "Redis' version.") var redis: String
    @Option(help: "Directory for temporary request files.") var folder: String
    @Option(help: "Seconds per measurement.") var seconds: Int = 10
    @Option(help: "Repetitions of each measurement; medians are printed.") var rounds: Int = 3
    @Option(help: "Tasks between the two readings of node memory.") var requests: Int = 200_000

    private static let many = 64
    private static let settlingSeconds = 3
    /// Two notes for later are to be found in it.
    private static let code = """
        // What the things in the basket cost.
        func total(_ items: [Item]) -> Int {
            // TODO: discounts
            var sum = 0
            for item in items {
                // FIXME: many expensive things overflow
                sum += item.price * item.count
            }
            return sum
        }
        """

    func run() async throws {
        let peers = [(library: "dramatiq", version: dramatiq), ("celery", celery)].flatMap { peer in
            QueuePeer.Syncs.allCases.map { syncs in
                QueuePeer(
                    library: peer.library, syncs: syncs,
                    name: "\(peer.library.capitalized) \(peer.version) on Redis \(redis), \(syncs.words)")
            }
        }
        for clients in [1, Self.many] {
            _ = try await submit(clients: clients, seconds: Self.settlingSeconds)
            var own: [HTTPMeasurement] = []
            var others = peers.map { _ in [QueuePeer.Measurement]() }
            let stolen = StolenTime()
            for _ in 0..<rounds {
                own.append(try await submit(clients: clients, seconds: seconds))
                for (place, peer) in peers.enumerated() {
                    others[place].append(
                        try await peer.measure(
                            Self.code, clients: clients, seconds: seconds, command: queues, folder: folder))
                }
            }
            Report.say(
                """
                \(clients) \(clients == 1 ? "client" : "clients"): AMAS \(Int(own.median(\.perSecond))) tasks/s, \
                p50 \(Figure("", own.median(\.p50), "ms").ours) ms, p99 \(Figure("", own.median(\.p99), "ms").ours) ms; \
                CPU steal \(Int(stolen.percent)) %
                """)
            for (peer, runs) in zip(peers, others) {
                if clients == 1 {
                    try Figure("tasks_p50_1", own.median(\.p50), "ms", peer: runs.median(\.p50), peer.name).print()
                    try Figure("tasks_p99_1", own.median(\.p99), "ms", peer: runs.median(\.p99), peer.name).print()
                } else {
                    let rate = own.median(\.perSecond)
                    try Figure("tasks_\(clients)", rate, "tasks/s", peer: runs.median(\.perSecond), peer.name).print()
                }
            }
            if clients > 1 {
                try Figure("tasks_p50_\(clients)", own.median(\.p50), "ms").print()
                try Figure("tasks_p99_\(clients)", own.median(\.p99), "ms").print()
            }
        }
        let before = try ClusterCPU(data: data)
        let tasks = try await submit(clients: Self.many, seconds: seconds * rounds).requests
        try ClusterCPU(data: data).printFigures(since: before, tasks: tasks)
        try await ResidentMemory(name: "tasks", url: ours, key: key) {
            try await submit(clients: Self.many, seconds: 10).requests
        }.measure(requests: requests)
    }

    /// Each client waits for the result of its task, and that is a good one. Idle workers of the others look for work all the time:
    /// meanwhile they stand still.
    private func submit(clients: Int, seconds: Int) async throws -> HTTPMeasurement {
        let others = Members(folder: queuesFolder)
        try others.signalAll(SIGSTOP)
        defer { try? others.signalAll(SIGCONT) }
        let task = Submission(title: "Notes for later", task_type: type, parameters: .init(code: Self.code))
        return try await HTTPLoad(
            name: "AMAS", url: "\(ours)/api/v1/tasks",
            body: String(decoding: try JSONEncoder().encode(task), as: UTF8.self), key: key,
            headers: ["Prefer": "wait=30"], expected: #""status":"completed""#
        ).measure(clients: clients, seconds: seconds, folder: folder)
    }

    private struct Submission: Encodable {
        struct Parameters: Encodable {
            var code: String
        }

        var title: String
        var task_type: String
        var parameters: Parameters
    }
}
