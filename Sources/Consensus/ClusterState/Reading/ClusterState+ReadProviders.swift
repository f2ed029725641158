public import Raft

/// What the cluster knows of a provider.
public struct ProviderView: Sendable {
    /// A boot of a node that may call the provider while its breaker is half-open. It answers with ProbeEnded under this epoch.
    public struct Probe: Equatable, Sendable {
        public let node: NodeID
        public let boot: BootID
        public let epoch: Epoch
    }

    public let id: String
    /// With the breaker's policy, its count of openings and successes, who changed it and why, and the keys that are not to be
    /// used.
    public let record: ProviderRecord

    public var breaker: BreakerState { record.state }
    /// Names the breaker in its present state: what BreakerOpened gives as observed. 0 for one that never changed.
    public var epoch: Epoch { Epoch(record.epoch) }
    /// Nil for one that never changed.
    public var cause: BreakerCause? { record.cause }
    /// An operator has switched it off: nobody calls it, whatever its breaker says.
    public var isDisabled: Bool { record.hasDisablement }
    /// When an open breaker becomes half-open, or the probe goes to another node. Nil where nothing is due.
    public var dueAt: ClusterTime? { record.dueAt == 0 ? nil : ClusterTime(microseconds: record.dueAt) }
    public var probe: Probe? {
        guard record.hasProbe else { return nil }
        return Probe(
            node: NodeID(record.probe.nodeID), boot: BootID(record.probe.bootID), epoch: Epoch(record.probe.epoch))
    }

    /// Whether a key may be used: it is not disabled, and not limited at a time of the cluster.
    ///
    /// - Parameter key: the fingerprint of a credential; 0 for none.
    public func takes(key: UInt64, at now: ClusterTime) -> Bool {
        record.keys.first { $0.key == key }?.isFree(at: now) ?? true
    }
}

extension ClusterState {
    /// Those of which something is known, in the order of their ids.
    public var providers: [ProviderView] {
        tables.providers.rows.map { ProviderView(id: $0.key.text, record: $0.value.record) }
    }

    /// Nil for a provider of which nothing is known: it is closed and enabled.
    public func provider(_ id: String) -> ProviderView? {
        guard id.utf8.count <= limits.identifierBytes else { return nil }
        return tables.providers[BytesKey([id.utf8])].map { ProviderView(id: id, record: $0) }
    }

    /// What a principal has spent, also on the last day on which it spent anything. Nil for one that has spent nothing.
    public func spending(tenant: String, principal: String) -> SpendingRecord? {
        guard tenant.utf8.count <= TaskKey.maximumTenantBytes, principal.utf8.count <= limits.principalBytes else {
            return nil
        }
        return tables.spending[BytesKey([tenant.utf8, principal.utf8])]
    }

    /// What all principals of a tenant together have spent on a day, in millionths of a dollar, as far as they have not spent
    /// anything later. Walks over everybody who has.
    public func spending(tenant: String, on day: WallDay) -> UInt64 {
        guard tenant.utf8.count <= TaskKey.maximumTenantBytes else { return 0 }
        let tenant = BytesKey([tenant.utf8, "".utf8])
        return indexes.spendingDays.from(SpendingDayKey(day: day.rawValue, row: tenant))
            .prefix { $0.day == day.rawValue && $0.row.bytes.starts(with: tenant.bytes) }
            .reduce(0) { $0.addingSaturated(tables.spending[$1.row]?.microUsd ?? 0) }
    }
}

extension SpendingRecord {
    /// Millionths of a dollar.
    public func microUSD(on day: WallDay) -> UInt64 { day.rawValue == self.day ? microUsd : 0 }
}
