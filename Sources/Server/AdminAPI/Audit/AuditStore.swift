public import ClusterState
public import Storage

/// Where the audit chain is kept: PostgreSQL. `AuditQueries` is the one in service.
public protocol AuditStore: Sendable {
    func records(
        _ query: AuditQuery, of cluster: ClusterIdentity
    ) async throws(StorageError) -> [StoredAuditRecord]

    /// Whether records are missing that the state knows to be written.
    func isBehind(_ state: ClusterState) async throws(StorageError) -> Bool

    /// Reads the chain behind a record, or behind 0 all of it, and compares it with what the cluster knows of it.
    func verify(
        of cluster: ClusterIdentity, after number: UInt64, against live: () async throws(StorageError) -> ClusterState,
        voucher: (_ line: String) async -> AuditVoucher
    ) async throws(StorageError) -> AuditVerdict
}

extension AuditQueries: AuditStore {}
