struct ProviderFault: Fault {
    static let name = "provider"
    static let summary = "behaviour, as in provider-sim --help, of provider: primary (default), fallback or all"
    static let takesTargets = false
    let needs: Set<Facility> = [.providers]
    let provider: SimulatedProviders.Choice
    let behaviour: String

    init(_ fields: Fields) throws {
        provider = try fields.choice("provider", default: .primary)
        behaviour = try fields.json("behaviour")
    }

    func inject(_ injection: Injection) async throws {
        injection.rollback.add { try await SimulatedProviders.set(provider, to: "{}") }
        let before = try await SimulatedProviders.calls(of: provider)
        try await SimulatedProviders.set(provider, to: behaviour)
        // An earlier step may have opened its breaker, and a provider that nobody calls shows nothing.
        try await wait(for: "a call to the provider") { try await SimulatedProviders.calls(of: provider) > before }
    }
}

struct TripBreaker: Fault {
    static let name = "trip_breaker"
    static let summary = "the primary provider fails until its breaker opens, which must not change until the rollback"
    static let takesTargets = false
    let needs: Set<Facility> = [.providers]

    init(_ fields: Fields) {}

    func inject(_ injection: Injection) async throws {
        let cluster = injection.cluster
        injection.rollback.add { try await SimulatedProviders.set(.primary, to: "{}") }
        try await SimulatedProviders.set(.primary, to: #"{"faults":[{"kind":"status","status":500}]}"#)
        let opened = try await value(of: "the breaker to open") {
            await SimulatedProviders.breaker(of: .primary, at: cluster.balancer).flatMap {
                $0.state == "open" ? $0 : nil
            }
        }
        injection.journal.note("the breaker opened in epoch \(opened.epoch)")
        injection.rollback.add {
            try await cluster.waitUntilHealthy(within: Limits.wait)
            for node in cluster.nodes {
                let now = try await value(of: "the breaker at \(node)") {
                    await SimulatedProviders.breaker(of: .primary, at: cluster.endpoint(of: node))
                }
                guard now != opened else { continue }
                injection.journal.violation(
                    of: .breakerResets,
                    "\(node): open in epoch \(opened.epoch), then \(now.state) in epoch \(now.epoch)")
            }
        }
    }
}
