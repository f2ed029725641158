/// What each state machine version added (`design/state.md` 1). Each constant is the first version with that behaviour.
/// The numbers are part of the stored format and never change.
extension ClusterState {
    /// The newest state machine version that this build can apply.
    public static let supportedMachineVersion: UInt32 = 14

    // MARK: Version 2

    /// Commands record the desired members.
    public static let membersSince: UInt32 = 2

    // MARK: Version 3

    /// Commands carry what PostgreSQL knows of evicted tasks.
    public static let evidenceSince: UInt32 = 3

    // MARK: Version 4

    /// Large payloads are stored outside the state, and large results arrive in chunks.
    public static let payloadsBesideSince: UInt32 = 4

    // MARK: Version 5

    /// A member that has lost its disk is replaced before any other membership change.
    public static let lostFoldersFirstSince: UInt32 = 5
    /// The address of a joining member can be corrected.
    public static let addressCorrectedSince: UInt32 = 5

    // MARK: Version 6

    /// Circuit breakers, provider keys and spending.
    public static let providersSince: UInt32 = 6
    /// A silent node is distinguished from a dead one.
    public static let silenceSince: UInt32 = 6
    /// A task releases its slot while it waits for a retry or an approval. Dead letters and concurrency limits.
    public static let waitingSince: UInt32 = 6
    /// External effects are announced and confirmed.
    public static let effectsSince: UInt32 = 6
    /// Custom agents.
    public static let agentsSince: UInt32 = 6

    // MARK: Version 7

    /// Users, credentials and the audit chain.
    public static let accessSince: UInt32 = 7
    /// A step starts in the entry that assigns its task or completes the steps that it needs.
    public static let promptStepsSince: UInt32 = 7
    /// Idempotency keys for requests that create something other than a task.
    public static let keyedCreationSince: UInt32 = 7
    /// An event names the user who approved a step.
    static let approvalEventsSince: UInt32 = 7

    // MARK: Version 8

    /// Training examples, feedback and saved models.
    public static let learningSince: UInt32 = 8
    /// Named secrets, uploads and pinned commits.
    public static let inputsSince: UInt32 = 8

    // MARK: Version 9

    /// Integrations, rules, schedules and deliveries.
    public static let documentsSince: UInt32 = 9

    // MARK: Version 10

    /// Deletion and retention of tasks.
    public static let deletionSince: UInt32 = 10

    // MARK: Version 11

    /// Jobs, leases and checkpoints.
    public static let workersSince: UInt32 = 11

    // MARK: Version 12

    /// The journal, resuming, large checkpoints and worker protocol 2.
    public static let journalSince: UInt32 = 12
    /// Task streams.
    public static let streamsSince: UInt32 = 12
    /// The usage ledger in PostgreSQL.
    public static let usageSince: UInt32 = 12
    /// A step suspends itself until a timer, a message or a child task is ready.
    public static let suspensionsSince: UInt32 = 12
    /// A model call reserves its cost in the task's budget.
    public static let reservationsSince: UInt32 = 12
    /// Model responses are stored and replayed.
    public static let modelReplaySince: UInt32 = 12
    /// New files can go to the object store.
    public static let objectStoreSince: UInt32 = 12
    /// Teams, revocation and fair admission.
    public static let teamsSince: UInt32 = 12
    /// `KeyDisabled` without a problem code enables the provider key again.
    public static let keyRecoverySince: UInt32 = 12
    /// A restarted node reports the last entry that its previous boot saw.
    public static let restartIndexSince: UInt32 = 12
    /// An `ExecuteTask` that a start document requests only releases a held task.
    public static let releaseWithEvidenceSince: UInt32 = 12

    // MARK: Version 13

    /// A reseal replaces the file of a large checkpoint by a copy, which earlier builds neither find nor keep.
    public static let resealSince: UInt32 = 13
    /// Conversations and their turns.
    public static let conversationsSince: UInt32 = 13
    /// Jumps of wall time are tracked, and a deadline passes during an outage.
    public static let clockJumpsSince: UInt32 = 13
    /// After a node death, a task counts as running only once its next node has reported the start.
    public static let confirmedRestartSince: UInt32 = 13
    /// A command can identify its cost, so that the node's next boot can repeat it.
    public static let bookingsSince: UInt32 = 13
    /// Approval waits, cancellations by a parent or a deadline, and resumes that drop messages.
    public static let agentControlSince: UInt32 = 13
    /// A reassigned task also belongs to its new user, and its callback can be accepted.
    public static let assigneesSince: UInt32 = 13
    /// A finished task keeps its journal until it is evicted, and nodes report their own writes to PostgreSQL.
    public static let rewritesSince: UInt32 = 13
    /// Versions of workers, deployments and dry replays. A started step keeps its agent's prompt and model.
    public static let workerVersionsSince: UInt32 = 13
    /// Nodes keep to their shares of budgets, limits can require prices, and a task's reservation can be extended.
    public static let budgetSharesSince: UInt32 = 13
    /// A resume or an approval can change a task's budget, and children follow their parent's.
    public static let budgetChangesSince: UInt32 = 13
    /// Scores have names, a step records what it ran with, and an agent records its changes.
    public static let trendsSince: UInt32 = 13
    /// An API key can be bound to a team.
    public static let boundKeysSince: UInt32 = 13
    /// Records of completed tasks, and backtests.
    public static let backtestsSince: UInt32 = 13
    /// One entry can carry the commands of a worker's flush, and hand a step to a waiting claim.
    public static let batchesSince: UInt32 = 13
    /// The rows of an idle task can be folded into pages.
    public static let foldingSince: UInt32 = 13
    /// Shared tables have a reserve above their limit.
    public static let reservesSince: UInt32 = 13
    /// Tasks have tags.
    public static let tagsSince: UInt32 = 13

    // MARK: Version 14

    /// A command has the same effect in a batch as in an entry of its own.
    public static let independentBatchCommandsSince: UInt32 = 14
    /// A child's idempotency keys are derived from the call that has started it.
    public static let derivedChildKeysSince: UInt32 = 14
    /// A reservation outlasts its lease, the calls of a dead node are charged, and a spending report counts once across boots.
    public static let lastingReservationsSince: UInt32 = 14
    /// Idempotency keys have a reserve for other users, and a user's histories have an upper bound.
    public static let userBoundsSince: UInt32 = 14
    /// A checkpoint can declare that its function must not run twice, and a resume can settle its unknown outcome.
    public static let onceCheckpointsSince: UInt32 = 14
    /// A worker version brings its own prompt and model, a backtest can have control runs and workers of its own, a
    /// conversation stays on one side of a canary, and an idle period can be applied to existing conversations.
    public static let verdictsSince: UInt32 = 14
    /// Tasks and messages have files, and conversation tokens can upload them.
    public static let filesSince: UInt32 = 14
    /// A checkpoint and a turn can commit a snapshot of the agent's directory.
    public static let directoriesSince: UInt32 = 14
    /// Work has customers that can be erased, and a conversation can be steered, repaired and used by another agent.
    public static let chatsSince: UInt32 = 14
    /// A worker's result is rejected if it does not state all of its step's usage.
    public static let checkedUsageSince: UInt32 = 14

    // MARK: Active features

    var hasIndependentBatchCommands: Bool { machineVersion >= Self.independentBatchCommandsSince }
    public var checksUsage: Bool { machineVersion >= Self.checkedUsageSince }
    public var keepsJournal: Bool { machineVersion >= Self.journalSince }
    public var keepsStreams: Bool { machineVersion >= Self.streamsSince }
    public var keepsUsage: Bool { machineVersion >= Self.usageSince }
    public var supportsConversations: Bool { machineVersion >= Self.conversationsSince }
    public var supportsChats: Bool { machineVersion >= Self.chatsSince }
    public var supportsVerdicts: Bool { machineVersion >= Self.verdictsSince }
    public var supportsOnceCheckpoints: Bool { machineVersion >= Self.onceCheckpointsSince }
    public var supportsRewrites: Bool { machineVersion >= Self.rewritesSince }
    public var supportsSuspensions: Bool { machineVersion >= Self.suspensionsSince }
    public var supportsReservations: Bool { machineVersion >= Self.reservationsSince }
    public var supportsModelReplay: Bool { machineVersion >= Self.modelReplaySince }
    public var supportsTeams: Bool { machineVersion >= Self.teamsSince }
    public var supportsTrends: Bool { machineVersion >= Self.trendsSince }
    public var supportsWorkerVersions: Bool { machineVersion >= Self.workerVersionsSince }
}
