import Egress

/// All that this node knows of the providers: its own calls, what the other nodes tell of theirs, and what the log has decided.
///
/// Circuit breakers, the shares of configured limits, measured speed and the figures that operators see all come from here.
struct ProviderBoard: Sendable {
    private struct Peer: Sendable {
        var boot: UInt64
        var sightings: [ProviderID: ProviderSighting]
    }

    private let run: NodeRun
    /// The best tier first.
    private(set) var providers: [ProviderConfiguration]
    /// One for each provider.
    private(set) var gates: [ProviderGate]
    private var positions: [ProviderID: Int]
    private var peers: [UInt64: Peer] = [:]
    /// That share the limits, in the order of their numbers.
    private var nodes: [UInt64]
    private var lastRotation: ContinuousClock.Instant

    private static let latencyWindow: Duration = .seconds(60)

    init(_ providers: [ProviderConfiguration], policy: BreakerPolicy, run: NodeRun, at now: ContinuousClock.Instant) {
        self.run = run
        self.providers = providers
        gates = providers.map { ProviderGate($0, policy: policy, run: run, at: now) }
        positions = Dictionary(uniqueKeysWithValues: providers.enumerated().map { ($1.id, $0) })
        lastRotation = now
        nodes = [run.node]
    }

    /// Another configuration: what is known of a provider that stays as it was stays known.
    mutating func replace(
        _ providers: [ProviderConfiguration], policy: BreakerPolicy, at now: ContinuousClock.Instant
    ) {
        self.providers = providers
        let known = Dictionary(uniqueKeysWithValues: gates.map { ($0.provider.id, $0) })
        gates = providers.map { provider in
            if let gate = known[provider.id], gate.provider == provider, gate.breaker.policy == policy { return gate }
            return known[provider.id]?.configured(as: provider, policy, at: now)
                ?? ProviderGate(provider, policy: policy, run: run, at: now)
        }
        positions = Dictionary(uniqueKeysWithValues: providers.enumerated().map { ($1.id, $0) })
    }

    func position(of provider: ProviderID) -> Int? { positions[provider] }

    /// - Parameter nodes: that take part, this one among them or not.
    mutating func follow(_ standings: [ProviderID: ProviderStanding], nodes: [UInt64]) {
        self.nodes = Set(nodes + [run.node]).sorted()
        peers = peers.filter { self.nodes.contains($0.key) }
        for position in gates.indices {
            gates[position].follow(standings[gates[position].provider.id] ?? ProviderStanding())
        }
    }

    // MARK: Keys

    /// Takes the present contents of key files. Returns the paths of those that hold no usable key.
    mutating func replaceKeys(from files: [String: Secret]) -> Set<String> {
        var unusable: Set<String> = []
        for position in gates.indices {
            for (index, path) in providers[position].keyFiles.enumerated() {
                guard let secret = files[path], secret != providers[position].keys[index].secret else { continue }
                let provider = providers[position]
                let isAWS = provider.access.credential.isAWS
                guard let key = ProviderKey(parsing: secret, isAWS: isAWS, of: provider.id, at: provider.baseURL) else {
                    unusable.insert(path)
                    continue
                }
                gates[position].replaceKey(at: index, with: key)
                providers[position] = gates[position].provider
            }
        }
        return unusable
    }

    mutating func disable(key: UInt64, of provider: ProviderID, at now: ContinuousClock.Instant) {
        if let position = positions[provider] { gates[position].keys.disable(key: key, at: now) }
    }

    mutating func takeKeysToProbe(at now: ContinuousClock.Instant) -> [(ProviderConfiguration, ProviderKey?)] {
        gates.indices.flatMap { position in gates[position].takeKeysToProbe(at: now).map { (providers[position], $0) } }
    }

    // MARK: Calls

    /// Reads single parts of the gate, because a copy of the whole is expensive.
    func outlook(of position: Int, _ kind: ProviderGate.CallKind) -> (
        expectedTime: Duration?, hedgeAfter: Duration?, isAvailable: Bool
    ) {
        (
            gates[position].latency.expectedTime(kind), gates[position].latency.hedgeAfter(kind),
            gates[position].breaker.decidedRefusal == nil
        )
    }

    mutating func admit(
        _ position: Int, _ kind: ProviderGate.CallKind, model: String? = nil, affinity: Affinity? = nil, tokens: Int,
        at now: ContinuousClock.Instant
    ) -> ProviderGate.Admission {
        gates[position].admit(kind, model: model, affinity: affinity, tokens: tokens, at: now)
    }

    mutating func received(_ pass: ProviderGate.Pass, at now: ContinuousClock.Instant) {
        guard let position = positions[pass.provider] else { return }
        gates[position].received(pass, at: now)
    }

    /// - Returns: what the other nodes should know at once.
    mutating func ended(
        _ pass: ProviderGate.Pass, _ ending: ProviderGate.Ending, usage: TokenUsage?, cost: MicroUSD,
        at now: ContinuousClock.Instant
    ) -> [ProviderNotice] {
        guard let position = positions[pass.provider] else { return [] }
        gates[position].latency.add(usage, cost)
        return gates[position].ended(pass, ending, usage: usage, at: now)
    }

    /// See ``ProviderGate/blame(_:at:)``.
    mutating func blame(_ pass: ProviderGate.Pass, at now: ContinuousClock.Instant) -> [ProviderNotice] {
        positions[pass.provider].map { gates[$0].blame(pass, at: now) } ?? []
    }

    /// Returns false if the failure counts only after a failed probe.
    mutating func admitFailure(of provider: ProviderID, at now: ContinuousClock.Instant) -> Bool {
        guard let position = positions[provider] else { return true }
        let breaker = gates[position].breaker
        guard breaker.standing.breaker == .closed else { return true }
        return gates[position].breaker.confirmation.admitFailure(
            followsSuccess: breaker.failuresInRow == 0, breaker.policy, nodes: nodes.count, at: now)
    }

    /// Counts or drops a failure that has waited for a probe.
    mutating func settleFailure(_ pass: ProviderGate.Pass, isConfirmed: Bool, at now: ContinuousClock.Instant)
        -> [ProviderNotice]
    {
        guard let position = positions[pass.provider] else { return [] }
        gates[position].breaker.confirmation.settlePendingFailure()
        return isConfirmed ? blame(pass, at: now) : []
    }

    func hasFailedProbe(_ provider: ProviderID, at now: ContinuousClock.Instant) -> Bool {
        guard let breaker = positions[provider].map({ gates[$0].breaker }) else { return false }
        return breaker.confirmation.isConfirmed(breaker.policy, at: now)
    }

    /// - Returns: what the other nodes should know at once.
    mutating func probeEnded(_ provider: ProviderID, isHealthy: Bool, at now: ContinuousClock.Instant)
        -> [ProviderNotice]
    {
        positions[provider].map { gates[$0].probeEnded(isHealthy: isHealthy, at: now) } ?? []
    }

    func hasResponded(_ provider: ProviderID, since time: ContinuousClock.Instant) -> Bool {
        positions[provider].flatMap { gates[$0].latency.lastResponse }.map { $0 >= time } ?? false
    }

    /// See ``LatencyTracker/hangs(since:at:)``.
    func hangs(_ pass: ProviderGate.Pass, at now: ContinuousClock.Instant) -> Bool {
        positions[pass.provider].map { gates[$0].latency.hangs(since: pass.start, at: now) } ?? false
    }

    // MARK: Between nodes

    /// What the others should hear: of the providers that were used or have limits to share.
    /// - Parameter turn: counts on with time, the same on every node: who begins where a limit is smaller than the cluster.
    mutating func report(turn: Int, at now: ContinuousClock.Instant) -> ProviderReport {
        if now - lastRotation >= Self.latencyWindow {
            lastRotation = now
            for position in gates.indices { gates[position].latency.rotateWindows() }
        }
        var sightings: [ProviderSighting] = []
        for position in gates.indices {
            let sighting = gates[position].makeSighting(at: now)
            if sighting.figures != ProviderFigures() || sighting.demand != Demand() { sightings.append(sighting) }
        }
        share(turn, at: now)
        return ProviderReport(boot: run.boot, sightings: sightings)
    }

    mutating func receive(_ report: ProviderReport, from node: UInt64, at now: ContinuousClock.Instant) {
        guard node != run.node else { return }
        // A run that has ended may still be heard.
        if let known = peers[node], known.boot > report.boot { return }
        let sightings = Dictionary(report.sightings.map { ($0.provider, $0) }) { $1 }
        peers[node] = Peer(boot: report.boot, sightings: sightings)
        for sighting in report.sightings {
            guard let position = positions[sighting.provider] else { continue }
            gates[position].latency.others = othersFigures(of: sighting.provider)
            gates[position].breaker.receive(
                sighting.counts, of: sighting.epoch, from: NodeRun(node: node, boot: report.boot), at: now)
        }
    }

    private mutating func share(_ turn: Int, at now: ContinuousClock.Instant) {
        guard let own = nodes.firstIndex(of: run.node) else { preconditionFailure("this node is among them") }
        for position in gates.indices {
            let id = gates[position].provider.id
            let demands = nodes.map { node in
                node == run.node ? gates[position].limits.demand : peers[node]?.sightings[id]?.demand ?? Demand()
            }
            gates[position].limits.divide(demands, own: own, turn: turn, at: now)
        }
    }

    // MARK: What follows

    func trips(at now: ContinuousClock.Instant) -> [BreakerTrip] {
        gates.compactMap { gate in
            gate.breaker.verdict(at: now).map {
                BreakerTrip(provider: gate.provider.id, epoch: gate.standing.epoch, cause: $0)
            }
        }
    }

    /// Of all nodes that take part and have been heard.
    func figures(of position: Int) -> ProviderFigures {
        var sum = gates[position].latency.own
        sum.add(gates[position].latency.others)
        return sum
    }

    private func othersFigures(of provider: ProviderID) -> ProviderFigures {
        peers.values.reduce(into: ProviderFigures()) { sum, peer in
            if let figures = peer.sightings[provider]?.figures { sum.add(figures) }
        }
    }
}
