import ArgumentParser

/// The same requests to the same providers through our gateway and, in turn with it, through two others.
struct RouterLoad: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "router", abstract: "Measures the overhead of gateways on AI provider calls.")
    @Option(help: "Base URL of the provider simulator's OpenAI API.") var standIn: String
    @Option(help: "Base URL of the AMAS node.") var ours: String
    @Option(help: "TensorZero's gateway.") var tensorzero: String
    @Option(help: "Its name and version, for the results.") var tensorzeroName: String
    @Option(help: "LiteLLM's proxy.") var litellm: String
    @Option(help: "Its name and version, for the results.") var litellmName: String
    @Option(help: "The API key for all gateways.") var key: String
    @Option(help: "Directory for temporary request files.") var folder: String
    @Option(help: "Seconds per measurement.") var seconds: Int = 10
    @Option(help: "Repetitions of each measurement; medians are printed.") var rounds: Int = 3
    @Option(help: "Requests between the two readings of node memory.") var requests: Int = 200_000

    /// Latency is measured with one client, throughput with many.
    private static let many = 64
    private static let settlingClients = 8

    func run() async throws {
        let peers = [
            Gateway(name: tensorzeroName, url: tensorzero, modelPrefix: "tensorzero::model_name::", mayFail: true),
            Gateway(name: litellmName, url: litellm, mayFail: true),
        ]
        let all = [Gateway.standIn(standIn), Gateway(name: "AMAS", url: ours, hasResponsesAPI: true)] + peers
        var healthy: [Double] = []
        for prompt in RouterCase.allCases {
            for gateway in all {
                _ = try await measure(gateway, prompt, clients: Self.settlingClients, seconds: prompt.settlingSeconds)
            }
            let single = try await compare(all, prompt, clients: 1).map { $0.median(\.p50) }
            if prompt == .healthy { healthy = single }
            let many = try await compare(all, prompt, clients: Self.many)
            for (place, peer) in zip(2..., peers) {
                func figure(_ name: String, _ unit: String, _ value: (Int) -> Double) throws {
                    try Figure("router_\(prompt.label)\(name)", value(1), unit, peer: value(place), peer.name).print()
                }
                try figure("added_p50_1", "ms") { single[$0] - single[0] }
                try figure("throughput_\(Self.many)", "requests/s") { many[$0].median(\.perSecond) }
                try figure("p99_\(Self.many)", "ms") { many[$0].median(\.p99) }
                if prompt == .hanging { try figure("over_healthy_p50_1", "times") { single[$0] / healthy[$0] } }
            }
        }
        let (ours, root) = (all[1], self.ours.replacing("/v1", with: ""))
        try await ResidentMemory(name: "router", url: root, key: key) {
            var answered = 0
            for prompt in [RouterCase.healthy, .stream, .failing] {
                answered += try await measure(ours, prompt, clients: Self.many, seconds: 10).requests
            }
            return answered
        }.measure(requests: requests)
    }

    /// Each in turn, several times over.
    private func compare(
        _ gateways: [Gateway], _ prompt: RouterCase, clients: Int
    ) async throws -> [[HTTPMeasurement]] {
        let stolen = StolenTime()
        var measured = gateways.map { _ in [HTTPMeasurement]() }
        for _ in 0..<rounds {
            for (place, gateway) in gateways.enumerated() {
                measured[place].append(try await measure(gateway, prompt, clients: clients, seconds: seconds))
            }
        }
        let parts = zip(gateways, measured).map { gateway, runs in
            let failures = runs.reduce(0) { $0 + $1.failures }
            return """
                \(gateway.name) \(Figure("", runs.median(\.p50), "ms").ours) ms and \(Int(runs.median(\.perSecond)))/s \
                (wrk: \(Int(runs.median(\.generatorShare) * 100)) % of a core)\(failures > 0 ? ", \(failures) FAILED" : "")
                """
        }
        Report.say(
            """
            \(prompt.rawValue), \(clients) \(clients == 1 ? "client" : "clients"): \(parts.joined(separator: ", ")); \
            CPU steal \(Int(stolen.percent)) %
            """)
        return measured
    }

    private func measure(
        _ gateway: Gateway, _ prompt: RouterCase, clients: Int, seconds: Int
    ) async throws -> HTTPMeasurement {
        try await gateway.load(prompt, key: key).measure(clients: clients, seconds: seconds, folder: folder)
    }
}
