import ClusterState
public import Logging
import RaftServer
public import Storage

/// On the leader, removes expired uploads and lists of findings.
public struct FileExpiry: Sendable {
    private static let interval = Duration.seconds(60)

    private let files: FileStore
    private let cluster: Cluster
    private let logger: Logger

    public init(_ files: FileStore, cluster: Cluster, logger: Logger) {
        (self.files, self.cluster, self.logger) = (files, cluster, logger)
    }

    /// Until it is cancelled.
    public func run() async {
        while (try? await Task.sleep(for: Self.interval)) != nil {
            // A strong read, so that a deposed leader does not overlook a task that needs an upload.
            guard cluster.status?.isLeader == true, cluster.state.machineVersion >= ClusterState.inputsSince,
                (try? await cluster.read(.strong)) != nil
            else { continue }
            do throws(FileStoreError) {
                while !Task.isCancelled, try await files.removeExpired(inUse: { cluster.state.uploadsInUse }) > 0 {}
            } catch {
                // The task projection reports an outage.
                logger.debug("cannot remove expired files", metadata: ["error": "\(error)"])
            }
        }
    }
}
