struct Partition: Fault {
    static let name = "partition"
    static let summary = "packets between nodes are dropped; shape: isolate (default), inbound, outbound or partial"
    let shape: Link.Shape

    init(_ fields: Fields) throws { shape = try fields.choice("shape", default: .isolate) }

    func inject(_ injection: Injection) async throws {
        try await injection.cut(Link.links(shape, between: injection.targets, and: injection.others))
    }
}

struct Ring: Fault {
    static let name = "ring"
    static let summary = "each of five or seven nodes reaches a different majority"
    static let takesTargets = false

    init(_ fields: Fields) {}

    func inject(_ injection: Injection) async throws {
        try await injection.cut(Link.outsideRing(of: injection.cluster.nodes))
    }
}

struct Flap: Fault {
    static let name = "flap"
    static let summary = "isolated and connected in turn, for period_ms each (default 1000)"
    let period: Duration

    init(_ fields: Fields) throws {
        period = .milliseconds(try fields.number("period_ms", 50...60_000, default: 1_000))
    }

    func inject(_ injection: Injection) {
        let reconnection = Rollback()
        injection.rollback.add(reconnection.run)
        injection.inBackground {
            let links = Link.links(.isolate, between: injection.targets, and: injection.others)
            while true {
                try await injection.cut(links, until: reconnection)
                try await Task.sleep(for: period)
                try await reconnection.run()
                try await Task.sleep(for: period)
            }
        }
    }
}

struct Impair: Fault {
    static let name = "impair"
    static let summary = "impaired links to all other nodes; delay_ms, jitter_ms, loss_percent, duplicate_percent"
    let impairment: Impairment

    init(_ fields: Fields) throws { impairment = try Impairment(fields) }

    func inject(_ injection: Injection) async throws {
        let links = Link.links(.isolate, between: injection.targets, and: injection.cluster.nodes)
        try await injection.impair(injection.selectors(of: links), by: impairment)
    }
}
