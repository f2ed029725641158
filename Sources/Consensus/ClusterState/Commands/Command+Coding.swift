public import Raft
import SwiftProtobuf

/// Why a command cannot be proposed.
public enum CommandEncodingError: Error, Equatable, Sendable {
    /// The command's body, before compression, is larger than one may be.
    case tooLarge(bytes: Int, limit: Int)
}

/// Why a body in the log is not a command that this build can apply.
public enum CommandDecodingError: Error, Equatable, Sendable {
    /// Damaged, or no command at all. Every build sees the same.
    case malformed
    case tooLarge
    /// Made by a newer build: it must not be guessed at.
    case unknownFields
}

extension Command {
    public init(_ body: OneOf_Body) {
        self.init()
        self.body = body
    }

    /// The machine version that introduced the command, or what it carries.
    public var machineVersion: UInt32 {
        max(bodyVersion, hasAct ? ClusterState.accessSince : 0, hasBooking ? ClusterState.bookingsSince : 0)
    }

    private var bodyVersion: UInt32 {
        switch body {
        case .executeTask(let command) where !command.archive.spec.lineage.callDigest.isEmpty:
            ClusterState.derivedChildKeysSince
        case .queueDeployed, .taskMoved, .replayRequested, .replayReported: ClusterState.workerVersionsSince
        case _ where body?.hasVersionFields == true: ClusterState.workerVersionsSince
        case .backtestRequested, .backtestScored, .backtestEnded: ClusterState.backtestsSince
        case _ where body?.hasBacktestFields == true: ClusterState.backtestsSince
        case _ where body?.changesBudget == true: ClusterState.budgetChangesSince
        case _ where body?.hasControlFields == true: ClusterState.agentControlSince
        case _ where body?.hasTaskTags == true: TaskTags.since
        case .commandsBatched: ClusterState.batchesSince
        case _ where hasHandOffFields: ClusterState.batchesSince
        case .historiesFolded, .historiesUnfolded: ClusterState.foldingSince
        case .settingsChanged(let command) where command.settings.hasHistoryFields: ClusterState.foldingSince
        case .conversationDeleted: ClusterState.conversationsSince
        case _ where body?.hasConversationFields == true: ClusterState.conversationsSince
        case .conversationArchiveOpened, .conversationsStored, .conversationLoaded, .conversationRequested,
            .conversationLossAccepted, .tasksErased:
            ClusterState.conversationsSince
        case .conversationTokenCreated, .conversationTokensEnded: ClusterState.conversationsSince
        case .credentialPut(let command) where !command.spec.key.team.isEmpty: ClusterState.boundKeysSince
        case .heldTasksDecided(let command) where command.acceptsCallbacks: ClusterState.assigneesSince
        case .executeTask(let command) where command.archive.spec.isReassigned: ClusterState.assigneesSince
        case .modelResponseSaved, .modelResponseTaken: ClusterState.modelReplaySince
        case .streamsWritten: ClusterState.streamsSince
        case .heldTasksDecided, .queueLimited: ClusterState.teamsSince
        case _ where body?.hasTeamFields == true: ClusterState.teamsSince
        case .budgetReserved: ClusterState.reservationsSince
        case .checkpointsRestored: ClusterState.journalSince
        case _ where body?.hasJournalFields == true: ClusterState.journalSince
        case .waitRequested, .stepSuspended, .childSpawned, .messageSent: ClusterState.suspensionsSince
        case .jobsClaimed, .jobReported, .leasesExpired, .checkpointSaved, .approvalRequested: ClusterState.workersSince
        case _ where body?.hasWorkerFields == true: ClusterState.workersSince
        case .taskDeleted, .retentionAdvanced, .tasksExpired: ClusterState.deletionSince
        case .settingsChanged(let command) where command.settings.hasRetention: ClusterState.deletionSince
        case .documentsChanged: ClusterState.documentsSince
        case .submitTask(let command) where command.spec.hasAutomation: ClusterState.documentsSince
        case .executeTask(let command) where command.archive.spec.hasAutomation: ClusterState.documentsSince
        case .secretChanged, .commitPinned: ClusterState.inputsSince
        case .submitTask(let command) where command.spec.namesInputs: ClusterState.inputsSince
        case .executeTask(let command) where command.archive.spec.namesInputs: ClusterState.inputsSince
        case .feedbackGiven(let command) where !command.feedback.name.isEmpty || !command.feedback.named.isEmpty:
            ClusterState.trendsSince
        case .feedbackGiven, .modelCheckpoint: ClusterState.learningSince
        case .submitTask(let command) where command.spec.hasConditions: ClusterState.learningSince
        case .executeTask(let command) where command.archive.spec.hasConditions: ClusterState.learningSince
        case .settingsChanged(let command) where command.settings.learnedSelection > 0: ClusterState.learningSince
        case .stepCompleted(let command) where command.sparesAttempt: ClusterState.promptStepsSince
        case .nodeAvailable(let command) where command.lastSeenIndex > 0: ClusterState.restartIndexSince
        case .nodeLeft(let command) where command.appliedIndex > 0: ClusterState.confirmedRestartSince
        case .nodeLeft(let command) where command.lastSeenIndex > 0: ClusterState.promptStepsSince
        case .stepCompleted(let command) where command.outcomeCode == .retry || command.retryMilliseconds > 0:
            ClusterState.waitingSince
        case .executeTask(let command) where command.onlyDeadLetter: ClusterState.waitingSince
        case .settingsChanged(let command) where command.hasObserved || command.settings.limitsConcurrency:
            ClusterState.waitingSince
        case .submitTask(let command) where !command.evidence.isEmpty: ClusterState.evidenceSince
        case .executeTask(let command) where !command.evidence.isEmpty || command.hasArchive: ClusterState.evidenceSince
        case .nodeLeft(let command) where command.departureCode == .silent: ClusterState.silenceSince
        case .generationRaised(let command) where !command.laterOutcomes.isEmpty: ClusterState.rewritesSince
        case .persisted(let command) where command.throughAudit > 0: ClusterState.accessSince
        case .agentDefined(let command) where command.hasIdempotency: ClusterState.keyedCreationSince
        case .clusterCreated, .nodeAvailable, .nodeSuspended, .nodeLeft, .sessionEnded, .setMachineVersion,
            .generationRaised, .settingsChanged, .timersDue, .submitTask, .executeTask, .cancelTask, .taskStarted,
            .stepStarted, .stepCompleted, .taskFinished, .cancelAcknowledged, .usageReported, .persisted,
            .projectionRewound, nil:
            1
        case .membersFounded, .memberAdded, .membersRemoved, .memberReplaced, .memberReincarnated,
            .nodeDrainRequested:
            2
        case .resultChunk:
            4
        case .breakerOpened, .probeEnded, .providerSwitched, .keyLimited, .keyDisabled, .spendingReported:
            ClusterState.providersSince
        case .taskParked, .stepDecided, .deadLetterPurged:
            ClusterState.waitingSince
        case .effectIntended, .effectDone:
            ClusterState.effectsSince
        case .agentDefined, .agentRemoved:
            ClusterState.agentsSince
        case .userPut, .userRemoved, .credentialPut, .credentialsRemoved, .audited:
            ClusterState.accessSince
        }
    }

    /// Reads the command that an envelope carries.
    public init(decoding envelope: Envelope, limits: Limits = .version1) throws(CommandDecodingError) {
        let length = Int(envelope.decodedBodyLength)
        guard length <= limits.commandBytes else { throw .tooLarge }
        let bytes: ArraySlice<UInt8>
        switch envelope.codec {
        case .raw:
            guard envelope.body.count == length else { throw .malformed }
            bytes = envelope.body
        case .lz4Block:
            guard let decoded = envelope.body.withUnsafeBytes({ LZ4Block.decompress($0, length: length) })
            else { throw .malformed }
            bytes = decoded[...]
        }
        guard let command: Command = CanonicalDecoder.read(bytes) else {
            throw (try? Command(serializedBytes: [UInt8](bytes))) == nil ? .malformed : .unknownFields
        }
        guard command.body != nil else { throw .malformed }
        self = command
    }
}

extension Envelope {
    /// Wraps a command for the log. The leader stamps the times when it appends.
    ///
    /// - Parameters:
    ///   - session: nil, with sequence 0, for the commands that are idempotent by nature (`commands.proto` and the room's
    ///     page say which).
    ///   - floor: the lowest sequence of the session whose answer the proposer still waits for.
    public init(
        command: Command, session: Session?, sequence: UInt64, floor: UInt64, tenant: String,
        trace: Trace = .none, limits: Limits = .version1
    ) throws(CommandEncodingError) {
        let body = CanonicalEncoder.bytes(of: command)
        guard body.count <= limits.commandBytes else {
            throw .tooLarge(bytes: body.count, limit: limits.commandBytes)
        }
        let block =
            body.count > Envelope.compressionThresholdBytes ? body.withUnsafeBytes { LZ4Block.compress($0) } : nil
        self.init(
            machineVersion: command.machineVersion, session: session, sequence: sequence, floor: floor, tenant: tenant,
            trace: trace, codec: block == nil ? .raw : .lz4Block, decodedBodyLength: UInt32(body.count),
            body: ArraySlice(block ?? body))
    }
}

extension Command.OneOf_Body {
    /// Whether a command of an older version carries a field of `ClusterState.workersSince`.
    fileprivate var hasWorkerFields: Bool {
        switch self {
        case .submitTask(let command): command.spec.hasWorkerFields
        case .executeTask(let command): command.archive.spec.hasWorkerFields
        case .documentsChanged(let command): command.tasks.contains { $0.spec.hasWorkerFields }
        case .agentDefined(let command): command.spec.hasWorkerFields
        case .credentialPut(let command): !command.spec.key.queues.isEmpty
        case .stepDecided(let command): !command.request.isEmpty
        case .usageReported(let command): command.isCurrent
        default: false
        }
    }
}

extension Command.OneOf_Body {
    /// Whether a command of an older version carries a field of `ClusterState.journalSince`.
    fileprivate var hasJournalFields: Bool {
        switch self {
        case .jobsClaimed(let command): !command.agents.isEmpty || command.isProtocolTwo
        case .checkpointSaved(let command): command.hasDetails
        case .jobReported(let command): !command.forgotten.isEmpty
        case .usageReported(let command): command.reservation != 0
        case .executeTask(let command):
            command.hasResumption || command.archive.spec.hasLineage || command.archive.descendantCostMicroUsd > 0
        case .approvalRequested(let command): command.timeoutMilliseconds > 0 || command.returnsRejection
        case .documentsChanged(let command): command.hasMessage
        case .agentDefined(let command): command.spec.hasDurabilityFields
        default: false
        }
    }
}

extension Command.OneOf_Body {
    /// Whether a command of an older version carries a field of `ClusterState.teamsSince`.
    fileprivate var hasTeamFields: Bool {
        switch self {
        case .submitTask(let command): command.spec.hasTeamFields
        case .executeTask(let command): !command.apiKey.isEmpty || command.archive.spec.hasTeamFields
        case .documentsChanged(let command): command.tasks.contains { $0.spec.hasTeamFields }
        case .jobsClaimed(let command): command.hasGrant
        case .agentDefined(let command): !command.spec.team.isEmpty || command.spec.isShared
        case .userPut(let command): !command.spec.teams.isEmpty || !command.spec.groupTeams.isEmpty
        case .credentialsRemoved(let command): !command.successor.isEmpty || !command.expiredKey.isEmpty
        case .secretChanged(let command): !command.record.apiKey.isEmpty
        case .settingsChanged(let command): command.settings.separatesTeams
        default: false
        }
    }
}

extension Command.OneOf_Body {
    /// Whether a command of an older version carries a field of `ClusterState.agentControlSince`.
    fileprivate var hasControlFields: Bool {
        switch self {
        case .submitTask(let command): command.spec.cancelsAtDeadline
        case .childSpawned(let command): command.spec.cancelsAtDeadline
        case .documentsChanged(let command): command.tasks.contains { $0.spec.cancelsAtDeadline }
        case .executeTask(let command):
            command.archive.spec.cancelsAtDeadline || !command.resumption.droppedMessages.isEmpty
        case .waitRequested(let command): command.wait.hasApproval || command.hasDetails || !command.subject.isEmpty
        case .checkpointSaved(let command): !command.cancelledChild.isEmpty
        default: false
        }
    }

    fileprivate var hasBacktestFields: Bool {
        switch self {
        case .agentDefined(let command): command.spec.recordDays > 0
        case .jobsClaimed(let command): command.supportsBacktests
        case .usageReported(let command): command.hasBacktest
        case .modelResponseTaken(let command): !command.candidates.isEmpty
        case .modelResponseSaved(let command): command.checkpoint.details.hasModelCall
        default: false
        }
    }

    fileprivate var changesBudget: Bool {
        switch self {
        case .submitTask(let command): command.spec.asksForBudget
        case .stepDecided(let command): command.budgetMicroUsd > 0
        case .executeTask(let command):
            command.resumption.budgetMicroUsd > 0 || command.archive.spec.asksForBudget
                || command.archive.spec.hasOwnBudgetMicroUsd
        default: false
        }
    }

    fileprivate var hasConversationFields: Bool {
        switch self {
        case .submitTask(let command): command.hasTurn || command.spec.isTurn
        case .executeTask(let command): command.archive.spec.isTurn || command.archive.spec.lineage.hasConversation
        case .childSpawned(let command): command.hasTurn || command.spec.isTurn
        case .documentsChanged(let command): command.tasks.contains { $0.hasTurn || $0.spec.isTurn }
        case .agentDefined(let command): command.spec.isConversation || command.spec.idleSeconds > 0
        case .jobsClaimed(let command): command.supportsConversations
        case .approvalRequested(let command): command.isPublic
        case .waitRequested(let command): command.isPublic
        case .jobReported(let command): command.hasConversation
        default: false
        }
    }

    /// Whether a command of an older version carries a field of `ClusterState.workerVersionsSince`.
    fileprivate var hasVersionFields: Bool {
        switch self {
        case .jobsClaimed(let command): !command.version.isEmpty || command.supportsDryReplay
        case .jobReported(let command): command.report.failure.reasonCode == .diverged
        case .executeTask(let command): !command.resumption.version.isEmpty
        default: false
        }
    }
}

extension TaskSpec {
    fileprivate var isReassigned: Bool { !assignee.isEmpty || !automation.callbackUser.isEmpty }

    fileprivate var hasTeamFields: Bool { !team.isEmpty || !apiKey.isEmpty || separatesConcurrency }

    /// Whether it needs the machine version `ClusterState.workersSince`.
    public var hasWorkerFields: Bool { !concurrencyKey.isEmpty || concurrencyLimit > 0 || hasWorkerSteps }

    public var hasWorkerSteps: Bool { steps.contains { !$0.queue.isEmpty } }
}

extension AgentSpec {
    /// Whether it needs the machine version `ClusterState.workersSince`.
    public var hasWorkerFields: Bool { !queue.isEmpty || !mcpTools.isEmpty || maxTurns > 0 }

    /// Whether it needs the machine version `ClusterState.journalSince`.
    public var hasDurabilityFields: Bool { !childTaskTypes.isEmpty || cancelGraceSeconds > 0 || replayModelCalls }
}
