import ArgumentParser
import Egress

/// Tasks submitted over HTTP, each under an idempotency key of its own, and in turn with them puts of as many bytes to
/// etcd. Both are asked at their leader, in plaintext; between their members both have TLS, and both answer when a
/// quorum has synced.
struct SubmitLoad: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "submit", abstract: "Measures task submission, compared with etcd puts.")
    @Option(help: "The cluster directory.") var data: String
    @OptionGroup var peer: EtcdOptions
    @Option(help: "Directory for temporary request files.") var folder: String
    @Option(help: "Client counts, one measurement each.") var clients: [Int] = [1, 64]
    @Option(help: "Seconds per measurement.") var seconds: Int = 5
    @Option(help: "Repetitions of each measurement; medians are printed.") var rounds: Int = 3

    private static let settlingSeconds = 2

    func run() async throws {
        let cluster = try BenchedCluster(folder: data)
        let etcd = try peer.cluster()
        for clients in clients {
            _ = try await submit(to: cluster, clients: clients, seconds: Self.settlingSeconds)
            var ours: [HTTPMeasurement] = []
            var theirs: [Measurement] = []
            let stolen = StolenTime()
            for _ in 0..<rounds {
                ours.append(try await submit(to: cluster, clients: clients, seconds: seconds))
                theirs.append(try await etcd.measure(clients: clients, seconds: seconds, isSecure: false))
            }
            func figure(_ name: String, _ unit: String, _ own: Double, _ peer: Double) throws {
                try Figure("submit_\(name)_\(clients)", own, unit, peer: peer, etcd.name).print()
            }
            try figure("throughput", "tasks/s", ours.median(\.perSecond), theirs.median(\.perSecond))
            try figure("p50", "ms", ours.median(\.p50), theirs.median { $0.latencies.percentile(0.5) })
            try figure("p99", "ms", ours.median(\.p99), theirs.median { $0.latencies.percentile(0.99) })
            Report.say(
                """
                \(clients) \(clients == 1 ? "client" : "clients"): the generators used \
                \(Int(ours.median(\.generatorShare) * 100)) % (wrk) and \
                \(Int(theirs.median(\.generatorShare) * 100)) % (h2load) of a core; CPU steal \
                \(Int(stolen.percent)) %
                """)
        }
    }

    private func submit(to cluster: BenchedCluster, clients: Int, seconds: Int) async throws -> HTTPMeasurement {
        let leader = try cluster.url(of: try await cluster.leader())
        return try await HTTPLoad(
            name: "AMAS", url: try leader.appending(path: "/api/v1/tasks").text, body: Self.body, key: cluster.key,
            isKeyed: true, expected: #""status":"pending""#
        ).measure(clients: clients, seconds: seconds, folder: folder)
    }

    /// A task that waits to be run, as long as the value that etcd is given.
    private static var body: String {
        func body(_ description: String) -> String {
            #"{"title":"Look at the log","task_type":"code_analysis","target":".","auto_execute":false,"#
                + #""description":"\#(description)"}"#
        }
        return body(String(repeating: "x", count: CommandFrame.commandBytes - body("").utf8.count))
    }
}
