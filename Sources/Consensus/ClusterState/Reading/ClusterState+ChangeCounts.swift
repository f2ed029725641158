// Cheap values with which a reader notices a change. The counts are not replicated, and restart with each snapshot that
// is installed.
extension ClusterState {
    /// Rises when a document is written or removed.
    public var documentChangeCount: UInt64 { tables.documents.changeCount }

    /// Rises when a user, a credential, an agent or the cluster's record with its settings is written or removed.
    public var directoryChangeCount: UInt64 {
        tables.users.changeCount + tables.credentials.changeCount + tables.agents.changeCount
            + tables.cluster.changeCount
    }

    public var hasLeasedJobs: Bool { !indexes.jobs.leases.isEmpty || !indexes.replays.leases.isEmpty }
}
