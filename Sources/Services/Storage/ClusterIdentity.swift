public import ClusterState

/// Whose database it must be: checked in every transaction, read or write.
public struct ClusterIdentity: Hashable, Sendable {
    public let clusterID: String
    /// Databases of a newer one are refused.
    public let generation: UInt16
    /// The last migration that the leader applies for the cluster's version. It is not part of the identity.
    private(set) var dueMigration = 0

    public init(clusterID: String, generation: UInt16) {
        self.clusterID = clusterID
        self.generation = generation
    }

    /// Nil as long as the cluster has not been created.
    public init?(_ state: ClusterState) {
        guard let clusterID = state.clusterID else { return nil }
        self.init(clusterID: clusterID, generation: state.generation)
        dueMigration = StorageSchema.count(machineVersion: state.machineVersion)
    }

    public static func == (left: ClusterIdentity, right: ClusterIdentity) -> Bool {
        left.clusterID == right.clusterID && left.generation == right.generation
    }

    public func hash(into hasher: inout Hasher) { hasher.combine(clusterID) }
}
