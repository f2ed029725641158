/// Limits and waits of a node's replication, beside those of `Raft.RaftSettings` and `TransportLimits`.
public struct ServerLimits: Sendable {
    /// How long a request is held while no leader can be reached (`design/state.md` 12).
    public var holdMilliseconds: UInt64 = 5000
    /// A voter from which nothing came for this long does not count as connected: when its process has stopped its
    /// connections stand on for seconds. As long as an election timeout, and longer than the ping interval.
    public var silentAfterMilliseconds: UInt64 = 500
    /// A majority must not have been connected for this long before requests are refused at once. So the first refusal
    /// comes at most `silentAfterMilliseconds`, this and two turns of housekeeping after the majority was last heard.
    public var noQuorumAfterMilliseconds: UInt64 = 1000
    /// A proposal or read whose fate is unknown for this long is sent again, a proposal then after twice as long, and so on;
    /// sessions make that harmless.
    public var resubmitAfterMilliseconds: UInt64 = 500
    /// Proposals of this node that wait for their outcome. The state machine remembers as many of every session.
    public var outstandingProposals = 65_536
    public var outstandingProposalBytes = 64 << 20
    /// With so many committed entries waiting for it, the state machine is what proposals wait for: none is sent again for
    /// being overdue, and from `congestedProposals` outstanding ones on the server `isCongested`.
    public var applyBacklogEntries: UInt64 = 256
    public var congestedProposals = 128
    /// Linearizable reads of this node that wait for their index.
    public var outstandingReads = 65_536
    /// A snapshot is taken once this much was applied since the last one, whichever comes first: a node that starts applies it
    /// again. A large state waits until the log has brought a quarter of its size, or writing it would cost more than it saves.
    public var snapshotAfterEntries: UInt64 = 20_000
    public var snapshotAfterBytes = 64 << 20
    /// The CPU time spent applying counts too, because one entry can have many commands.
    public var snapshotAfterApplyMilliseconds: UInt64 = 3_000
    /// A tenth of those entries is enough after this long, if writing snapshots stays at about 3 % of the time.
    public var snapshotAfterMilliseconds: UInt64 = 30_000
    /// The longest time between applying an erasure and the removal of the files that have the erased bytes.
    public var purgeMilliseconds: UInt64 = 3_600_000
    /// Kept in the log behind a snapshot, and in memory, so that a member that lags a little needs no snapshot. Whichever is
    /// less, and a tenth of it while no member lags.
    public var retainedEntries: UInt64 = 20_000
    public var retainedBytes = 64 << 20
    /// Replaces both on a leader, for a member that catches up from a snapshot.
    var catchUpBytes: Int { 4 * retainedBytes }
    public var snapshotChunkBytes = 256 << 10
    /// What all snapshots together that are on their way to other members may take of the network and of the disk.
    public var snapshotBytesPerSecond = 64 << 20
    /// A log whose disk is full looks for room this often.
    public var roomMilliseconds: UInt64 = 500
    /// A receiver that answers nothing for this long is given up; the leader tries again when it is heard.
    public var snapshotPatienceMilliseconds: UInt64 = 3000
    /// Proposals that a leader lets gather while its log is being synced.
    public var gatheredBytes = 256 << 10
    public var gatheringMilliseconds: UInt64 = 10
    /// While the cores are saturated (`LoadBatching`), a leader also waits until no proposal has come for this long, and a
    /// follower forwards once per this interval. 0: never.
    public var batchGapMilliseconds: UInt64 = 0
    /// A batch of this size waits for no more.
    public var batchProposals = 32
    /// Proposals forwarded to the leader in one frame.
    public var forwardedBytes = 1 << 20
    /// A thread that has work and finishes none of it for this long is taken to hang: `ServerStatus.stalledThread`.
    public var stallMilliseconds: UInt64 = 5000
    /// The pace of time-outs that need no precision.
    public var housekeepingMilliseconds: UInt64 = 50
    /// Replace it after `idleAfterMilliseconds` without a request: in a cluster, and on its only member.
    public var idleHousekeepingMilliseconds: UInt64 = 100
    public var soleHousekeepingMilliseconds: UInt64 = 400
    public var idleAfterMilliseconds: UInt64 = 1000
    /// Bytes of frames from one peer that wait for the server's thread. Beyond them nothing more is read from that peer until
    /// half of them are taken.
    public var inboundBytes = 16 << 20
    /// Indices of the published status are at most this old, or as old as the pace of housekeeping while nothing happens.
    public var statusMilliseconds: UInt64 = 5

    public init() {}
}
