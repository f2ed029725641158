import ClusterState
public import Secrets
public import Storage
public import Telemetry

/// Lists what the keys of the keyring seal, and seals it again with the first key. Any node can do both.
public struct KeyringService: Sendable {
    let stores: SealedStores
    let poll: KeyringPoll
    private let passDuration: Duration
    private let resealed: CounterFamily
    private let failures: CounterFamily

    /// - Parameters:
    ///   - journal: nil without PostgreSQL.
    ///   - passDuration: after this time, `reseal` returns as soon as the current value is done.
    public init(
        cluster: any ClusterService, vault: SecretVault, files: FileStore, journal: JournalStore?,
        registry: MetricsRegistry, passDuration: Duration = .seconds(2)
    ) {
        stores = SealedStores(cluster: cluster, vault: vault, files: files, journal: journal)
        poll = KeyringPoll(cluster: cluster, vault: vault, hasDatabase: journal != nil)
        self.passDuration = passDuration
        let kinds = MetricLabel.known("kind", SealedKind.allCases.map(\.rawValue))
        resealed = registry.counters(
            "amas_keyring_resealed_total", help: "Values that this node has sealed again with the first key.",
            labels: [kinds])
        failures = registry.counters(
            "amas_keyring_reseal_failures_total", help: "Secrets and tasks whose values this node could not reseal.",
            labels: [kinds])
    }

    /// Reports this node's keys to the other nodes until the task is cancelled. `list` and `reseal` need it too.
    @Sendable public func run() async { await poll.run() }

    public func list() async throws(KeyringError) -> KeyringReport {
        try await KeyringInventory.report(on: stores, nodes: try await poll.nodes())
    }

    /// Runs one pass. It starts only if every node can open what the first key seals.
    public func reseal(from cursor: ResealCursor) async throws(KeyringError) -> ResealResult {
        let nodes = try await poll.nodes()
        let disagreements = nodes.disagreements
        guard disagreements.isEmpty else { throw .nodesDisagree(disagreements.joined(separator: "; ")) }
        guard let keyID = nodes.first?.keyIDs?.first else {
            throw .nodesDisagree("no node has a keyring; create the file secrets.keyring_file on every node")
        }
        guard try await stores.current(\.machineVersion) >= ClusterState.resealSince else { throw .versionNotActive }
        var resealer = Resealer(stores: stores, keyID: keyID, deadline: .now + passDuration)
        defer { count(resealer.result) }
        try await resealer.run(from: cursor)
        return resealer.result
    }

    private func count(_ result: ResealResult) {
        for (kind, count) in result.resealed { resealed.with(kind.rawValue).increment(by: count) }
        for failure in result.failures { failures.with(failure.kind.rawValue).increment() }
    }
}
