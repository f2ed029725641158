import LoopbackClient
import Programs

/// The sandbox's `provider-sim`, which plays a chain of two providers.
enum SimulatedProviders {
    enum Choice: String, CaseIterable { case primary, fallback, all }

    /// The state of a provider's circuit breaker. The epoch changes with every transition.
    struct Breaker: Decodable, Equatable {
        var state: String
        var epoch: UInt64
    }

    private static let control = Endpoint(host: "127.0.0.1", port: 7190)

    /// What makes the nodes ask them.
    static var settings: [String: String] {
        let lines = [Choice.primary, .fallback].enumerated().map { place, name in
            """
            - {id: \(name), tier: \(place + 1), dialect: openai, model: simulated, api_key_env: SIMULATED_KEY, \
            base_url: "http://\(Sandbox.router):\(control.port)/\(name)/v1", first_byte_timeout_seconds: 4}
            """
        }
        return ["AMAS_PROVIDERS": lines.joined(separator: "\n"), "SIMULATED_KEY": "simulated"]
    }

    static func start(program: String, seed: UInt64) async throws {
        _ = try await ChildProcess.start(
            [program, "--host", "0.0.0.0", "--port", "\(control.port)", "--seed", "\(seed)"], output: "/dev/null")
        try await wait(for: "provider-sim") { (try? await control.request("GET", "/control")) != nil }
    }

    /// - Parameter behaviour: JSON, as `provider-sim --help` describes it.
    /// - Throws: `DrillError.failed` if it is not that.
    static func set(_ choice: Choice, to behaviour: String) async throws {
        for name in choice == .all ? [.primary, .fallback] : [choice] {
            let reply = try await control.request(
                "PUT", "/control/\(name)", body: behaviour, timeoutSeconds: Limits.wait.components.seconds)
            guard reply.status < 300 else { throw DrillError.failed("provider-sim error: \(reply.text)") }
        }
    }

    /// How many it has had so far.
    static func calls(of choice: Choice) async throws -> Int {
        struct Counters: Decodable { var calls: Int }
        return try await value(of: "provider-sim") { await control.get("/control", as: [String: Counters].self) }
            .filter { choice == .all || $0.key == choice.rawValue }.values.reduce(0) { $0 + $1.calls }
    }

    /// As a node sees it; nil if that does not answer.
    static func breaker(of provider: Choice, at node: Endpoint) async -> Breaker? {
        struct Provider: Decodable {
            var providerId: String
            var breaker: Breaker?
        }
        struct List: Decodable { var providers: [Provider] }
        return await node.get("/api/v1/agents/ai-providers", as: List.self)?.providers
            .first { $0.providerId == provider.rawValue }?.breaker
    }
}
