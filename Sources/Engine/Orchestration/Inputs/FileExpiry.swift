import ClusterState
import RaftServer
public import Storage

/// On the leader, removes expired uploads, lists of findings and checkpoints.
public struct FileExpiry: Sendable {
    private static let interval = Duration.seconds(60)

    private let files: FileStore
    private let cluster: Cluster
    private let otherUploads: @Sendable () -> Set<String>

    /// - Parameter otherUploads: the uploads to keep besides those of unfinished tasks.
    public init(_ files: FileStore, cluster: Cluster, keeping otherUploads: @escaping @Sendable () -> Set<String>) {
        self.files = files
        self.cluster = cluster
        self.otherUploads = otherUploads
    }

    public var duty: LeaderDuty {
        LeaderDuty(name: "remove expired files", wakesOn: LeaderDuty.timeOnly, timing: .paced(by: Self.interval)) { _ in
            guard cluster.state.machineVersion >= ClusterState.inputsSince else { return .idle }
            // A strong read, so that a deposed leader does not overlook a task that needs an upload.
            if (try? await cluster.read(.strong)) != nil {
                let inUse = {
                    otherUploads().union(cluster.state.uploadsInUse).union(cluster.state.checkpointFilesInUse)
                }
                while !Task.isCancelled, try await files.removeExpired(inUse: inUse) > 0 {}
            }
            return .sleep(Self.interval)
        }
    }
}
