import LoopbackClient

struct Overload: Fault {
    static let name = "overload"
    static let summary = "other clients submit `rate` tasks a second; the gates cover them, availability does not"
    static let takesTargets = false
    let rate: Int

    init(_ fields: Fields) throws { rate = try fields.number("rate", 1...20_000) }

    func inject(_ injection: Injection) {
        injection.inBackground {
            try await injection.load.run(Workload(rate: rate, taskPercent: 100), isMeasured: false)
        }
    }
}

struct ReconnectStorm: Fault {
    static let name = "reconnect_storm"
    static let summary = "`clients` clients open a WebSocket, subscribe and leave, all at once and every second"
    static let takesTargets = false
    let clients: Int

    init(_ fields: Fields) throws { clients = try fields.number("clients", 1...10_000) }

    func inject(_ injection: Injection) {
        injection.inBackground {
            var served = 0
            while !Task.isCancelled {
                let next = ContinuousClock.now + .seconds(1)
                served += await withTaskGroup(of: Bool.self) { group in
                    for _ in 0..<clients { group.addTask { await Self.visit(injection.cluster.balancer) } }
                    return await group.reduce(0) { $0 + ($1 ? 1 : 0) }
                }
                try? await Task.sleep(until: next)
            }
            guard served > 0 else { throw DrillError.failed("no subscription of the reconnect storm was acknowledged") }
            injection.journal.note("\(served) subscriptions were acknowledged")
        }
    }

    /// Whether the subscription was answered.
    private static func visit(_ endpoint: Endpoint) async -> Bool {
        let answer = try? await endpoint.withWebSocket { socket in
            try await socket.requestSubscription("cluster", since: nil)
            return try await socket.message()
        }
        return answer != nil && answer?.closeCode == nil
    }
}

struct SlowConsumers: Fault {
    static let name = "slow_consumers"
    static let summary = "`clients` clients per target subscribe to all tasks and read nothing, until one is closed"
    private static let receiveBufferBytes = 4_096
    let clients: Int

    init(_ fields: Fields) throws { clients = try fields.number("clients", 1...1_000) }

    func inject(_ injection: Injection) async throws {
        // Past the balancer, whose buffers would take the place of the node's.
        for node in injection.targets.map(injection.cluster.endpoint) {
            for _ in 0..<clients {
                injection.inBackground {
                    try await node.withWebSocket(receiveBufferBytes: Self.receiveBufferBytes) { socket in
                        try await socket.requestSubscription("tasks", since: nil)
                        try await socket.connection.stopReading()
                        try await Task.sleep(for: .seconds(Limits.socketSeconds))
                    }
                }
            }
        }
        for node in injection.targets {
            try await wait(for: "\(node) to close a slow consumer with 1013") {
                try await injection.cluster.endpoint(of: node).metric(#"amas_ws_disconnects_total{code="1013""#) > 0
            }
        }
    }
}
