/// Every bound of this room. They decide what apply answers, so they belong to the machine version: all nodes run with
/// `version1`, and a change of a value comes with a new machine version. Tests pass smaller ones.
///
/// What an operator may choose lies in `Settings`, which is replicated.
public struct Limits: Sendable {
    public static let version1 = Limits()

    // MARK: Work in one entry

    /// Timers that one TimersDue fires.
    public var timersPerEntry = 256
    /// Tasks that one entry takes from a lost node, frees from or fails with a dependency, or puts back into the outbox.
    public var movesPerEntry = 256
    /// Tasks that one entry assigns.
    public var assignmentsPerEntry = 256
    /// Persisted tasks that one entry evicts because their bytes are wanted, beside those whose time has come.
    public var evictionsPerEntry = 64
    /// Rows without further consequence (outcomes of a session, events out of the window) that one entry forgets.
    public var forgottenRowsPerEntry = 2_048
    /// Tasks that one entry looks at while it searches for what PostgreSQL has lost.
    public var rewoundRowsPerEntry = 2_048

    // MARK: Tables

    public var nodes = 64
    /// Nodes that have left, whose return is refused.
    public var formerMembers = 256
    /// Sequences of a session above its floor (`design/state.md` 10).
    public var sessionWindow: UInt64 = 65_536
    public var evictionBuckets: UInt64 = 4_096

    // MARK: Sizes in a command, in bytes unless the name says otherwise

    /// A command's body once decoded.
    public var commandBytes = 1 << 20
    public var titleBytes = 2_000
    public var descriptionBytes = 40_000
    public var taskTypeBytes = 64
    public var targetBytes = 4_096
    public var parametersBytes: UInt64 = 256 << 10
    public var predictionBytes: UInt64 = 16 << 10
    public var identifierBytes = 64
    public var principalBytes = 256
    public var idempotencyKeyBytes = 255
    public var routeBytes = 128
    public var addressBytes = 256
    public var nameBytes = 128
    public var summaryBytes = 8_192
    public var messageBytes = 4_096
    public var stepCount = 64
    public var dependencyCount = 64
    public var persistedTasksPerCommand = 1_024
    public var maxAttempts: UInt32 = 100
    /// How often a task may lose a node that did not die before its first step has finished, and again for every finished
    /// step (since 6). A task that makes whole nodes too slow to answer would otherwise go round for ever.
    public var interruptionsPerStep: UInt32 = 8
    public var slotsPerNode: UInt32 = 10_000

    // MARK: Payloads

    /// Encoded bytes of a payload that lie in its row; what is larger lies beside the state (since 4).
    public var inlinePayloadBytes = 4_096
    /// Encoded bytes that one ResultChunk brings (since 4).
    public var chunkBytes = 512 << 10
    /// A result once decoded; what the setting of the cluster may allow at most (since 4).
    public var resultBytes: UInt64 = 64 << 20
    /// Chunks of one result.
    public var chunksPerResult = 1_024
    /// Results of one task that are being uploaded: one for each step, and the task's own.
    public var uploadsPerTask = 65

    // MARK: Providers (since 6)

    public var providers = 256
    /// Keys of one provider that are limited or disabled.
    public var keysPerProvider = 16
    /// What a provider or an operator said about a change.
    public var providerMessageBytes = 300
    /// The longest that a key is left alone, whatever its provider says: a day.
    public var keyLimitMilliseconds: UInt64 = 24 * 60 * 60 * 1_000
    /// A key's limit that moves by less is not worth a change.
    public var keyLimitStepMilliseconds: UInt64 = 1_000
    public var spendingPerCommand = 256
    /// Principals whose spending is known. The one that has spent nothing for longest goes.
    public var spendingRows = 100_000

    // MARK: Waiting (since 6)

    /// The longest pause before another attempt: a day.
    public var retryMilliseconds: UInt64 = 24 * 60 * 60 * 1_000
    /// How much longer a task waits than one of the next more urgent priority before both are equal.
    public var priorityStepMilliseconds: UInt64 = 30_000

    /// Task types of which only so many run at once.
    public var typeLimits = 64

    // MARK: Dead letters (since 6)

    /// Beyond, the one that failed first is no longer listed.
    public var deadLetters = 10_000
    /// Of a title and of a message in the list.
    public var deadLetterTextBytes = 256

    // MARK: Effects (since 6)

    public var effectsPerTask = 32
    public var effectOutcomeBytes = 256

    // MARK: Agents that clients make (since 6)

    public var agents = 500
    public var agentTools = 32
    public var agentTaskTypes = 16
    public var promptBytes = 16 << 10

    // MARK: Learning (since 8)

    /// The newest examples that the state keeps.
    public var examples = 20_000
    /// Of the comment with a feedback score.
    public var commentBytes = 2_000
    /// Named scores of one run (since 13).
    public var scoresPerTask = 32
    /// The newest deployments and changes of model and prompt that an agent keeps (since 13).
    public var changesPerAgent = 100

    // MARK: Inputs (since 8)

    public var secrets = 10_000
    /// Users that one secret is shared with.
    public var secretUsers = 64
    public var sealedBytes = 17 << 10
    public var originBytes = 300
    public var uploadsPerSpec = 64
    /// Replaces `parametersBytes`.
    public var largeParametersBytes: UInt64 = 1 << 20

    // MARK: Documents (since 9)

    /// Bounds an ID, a queue name and a tag.
    public var documentNameBytes = 400
    public var documentTags = 8
    public var documentBytes = 900 << 10
    public var changesPerTransaction = 512
    public var tasksPerTransaction = 4
    /// Above this, new deliveries, webhooks and tasks are rejected.
    public var liveDocumentBytes: UInt64 = 256 << 20
    /// Above this, the oldest history is removed.
    public var historyBytes: UInt64 = 32 << 20
    public var contextBytes = 40 << 10

    // MARK: Access (since 7)

    /// Removed ones included.
    public var users = 100_000
    public var rolesPerUser = 16
    public var teamsPerUser = 256
    public var passwordHashBytes = 512
    public var credentials = 500_000
    /// Of a credential's id, which may have a user's name in it.
    public var credentialIDBytes = 128
    /// Logins, keys and the rest. The oldest login makes room for another.
    public var credentialsPerOwner = 256
    public var scopesPerKey = 64
    public var publicKeyBytes = 2_048
    /// The longest that a credential lasts, if not for ever: ten years.
    public var credentialMilliseconds: UInt64 = 10 * 365 * 24 * 60 * 60 * 1_000
    /// Records of the audit chain that wait for PostgreSQL. Beyond, the oldest one is dropped.
    public var auditRecords: UInt64 = 200_000
    /// Records that PostgreSQL has and that stay all the same, in case that it loses them.
    public var auditGraceRecords: UInt64 = 10_000
    public var actsPerCommand = 256
    public var actDetailsBytes = 1_024

    // MARK: Deletion (since 10)

    /// The newest deletions that the state keeps, to repeat them if PostgreSQL goes back in time.
    public var deletions = 50_000
    public var expiredTasksPerCommand = 256
    public var retentionDays: UInt32 = 36_500

    // MARK: Workers and checkpoints (since 11)

    /// Queues that one claim or one key names.
    public var queues = 32
    public var jobsPerClaim = 64
    public var leaseMilliseconds: UInt32 = 24 * 60 * 60 * 1_000
    public var concurrencyKeyBytes = 256
    public var checkpointNameBytes = 256
    public var checkpointBytes: UInt64 = 900 << 10
    /// Of all unsettled steps of one task.
    public var checkpointsPerTask: UInt32 = 10_000
    public var checkpointBytesPerTask: UInt64 = 16 << 20
    public var mcpTools = 128
    public var mcpToolNameBytes = 200

    // MARK: The journal, large values and resuming (since 12)

    /// Replaces `checkpointsPerTask`.
    public var journalCheckpointsPerTask: UInt32 = 50_000
    /// A checkpoint or a result in the file store.
    public var valueBytes: UInt64 = 32 << 20
    /// All checkpoints of one task, in the state and in the file store.
    public var valueBytesPerTask: UInt64 = 1 << 30
    public var callBytes = 1_024
    /// A stored error, and the details that the history keeps of an approval request.
    public var noteValueBytes: UInt64 = 16 << 10
    public var notesPerTask: UInt32 = 2_000
    public var forgottenErrors = 1_000
    /// A claim takes no further job once its tasks have this many bytes.
    public var claimBytes: UInt64 = 1 << 20
    /// Expiries lengthen a lease up to this.
    public var lengthenedLeaseMilliseconds: UInt32 = 60_000
    public var reservationsPerLease = 256
    public var turnsPerQueue = 32
    public var queueStepsPerMinute: UInt32 = 6_000_000
    /// Tasks that one entry examines after a revocation.
    public var reviewedTasksPerEntry = 1_024

    // MARK: Waits, messages and children (since 12)

    /// A leap year.
    public var waitMilliseconds: UInt64 = 366 * 24 * 60 * 60 * 1_000
    public var topicBytes = 200
    public var topicsPerWait = 32
    public var openApprovalsPerTask = 256
    public var droppedMessagesPerResume = 100
    /// Also bounds the sum of their topics.
    public var waitsPerSuspension = 1_000
    /// The children that one run may start. Their IDs fit in one command.
    public var childrenPerTask = 20_000
    public var ancestors = 16
    public var childTaskTypes = 64
    public var cancelGraceSeconds: UInt32 = 3_600

    /// The budgets of evicted parents. Beyond this, the one that changed longest ago is removed (since 13).
    public var keptBudgets = 100_000

    // MARK: Dry replays (since 13)

    /// Including those whose outcome is still kept.
    public var replays = 4_096
    /// A replay without an outcome is removed after this time.
    public var replayMilliseconds: UInt64 = 45_000
    /// How long an outcome is kept for the node that has requested it.
    public var replayOutcomeMilliseconds: UInt64 = 10_000
    /// A replay fails when this many of its leases have expired.
    public var replayLosses: UInt32 = 3

    // MARK: Admission

    /// What a refused client is told to wait.
    public var overloadRetrySeconds: UInt64 = 2
    public var idempotencyRetrySeconds: UInt64 = 60

    public init() {}
}
