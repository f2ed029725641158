import ClusterState
import RaftServer
public import Storage

/// On the leader, removes expired uploads, lists of findings and checkpoints, and files without an owner.
public struct FileExpiry: Sendable {
    private static let interval = Duration.seconds(60)

    private let files: FileStore
    private let cluster: Cluster
    private let archive: TaskArchiveReader?
    private let longestLifetime: Duration
    private let otherUploads: @Sendable () -> Set<String>
    private let ownerStatus: @Sendable (StoredFile) async -> FileOwner.Status

    /// - Parameter otherUploads: the uploads to keep besides those of unfinished tasks.
    /// - Parameter ownerStatus: whether the task or the conversation of an attachment exists.
    public init(
        _ files: FileStore, cluster: Cluster, archive: TaskArchiveReader?, journal: JournalPolicy,
        keeping otherUploads: @escaping @Sendable () -> Set<String>,
        ownerStatus: @escaping @Sendable (StoredFile) async -> FileOwner.Status
    ) {
        self.ownerStatus = ownerStatus
        self.files = files
        self.cluster = cluster
        self.archive = archive
        self.otherUploads = otherUploads
        longestLifetime = max(files.limits.uploadLifetime, files.limits.findingsLifetime, journal.resumePeriod)
    }

    public var duty: LeaderDuty {
        LeaderDuty(name: "remove expired files", wakesOn: LeaderDuty.timeOnly, timing: .paced(by: Self.interval)) { _ in
            guard cluster.state.machineVersion >= ClusterState.inputsSince else { return .idle }
            // A strong read, so that a deposed leader does not overlook a task that needs an upload.
            // The state names the checkpoints of a resumed task only once it is restored.
            if (try? await cluster.read(.strong))?.restoringCount == 0 {
                let baselines = try await EarlierResults(state: cluster.state, archive: archive).baselineFiles()
                let inUse = {
                    otherUploads().union(cluster.state.uploadsInUse).union(cluster.state.checkpointFilesInUse)
                        .union(baselines)
                }
                let cutoff = Int64(clamping: cluster.clockReading.expiryCutoff(longestLifetime: longestLifetime))
                while !Task.isCancelled,
                    try await files.removeExpired(notAfter: cutoff, ownerStatus: ownerStatus, inUse: inUse) > 0
                {}
            }
            return .sleep(Self.interval)
        }
    }
}
