import SwiftProtobuf

// A command needs the newest state machine version that it, or any field that it sets, belongs to. To add a field, list it
// beside its message.

extension Command {
    /// The machine version that introduced the command, or what it carries.
    public var machineVersion: UInt32 {
        max(
            body?.requiredVersion ?? 1,
            needs(ClusterState.accessSince, if: hasAct),
            needs(ClusterState.bookingsSince, if: hasBooking),
            needs(ClusterState.batchesSince, if: hasHandOff))
    }
}

private typealias Version = ClusterState

private func needs(_ version: UInt32, if isSet: Bool) -> UInt32 { isSet ? version : 1 }

extension Command.OneOf_Body {
    fileprivate var requiredVersion: UInt32 {
        switch self {
        case .clusterCreated, .nodeSuspended, .sessionEnded, .setMachineVersion, .timersDue, .cancelTask, .taskStarted,
            .stepStarted, .taskFinished, .cancelAcknowledged, .projectionRewound:
            1
        case .membersFounded, .memberAdded, .membersRemoved, .memberReplaced, .memberReincarnated, .nodeDrainRequested:
            Version.membersSince
        case .resultChunk: Version.payloadsBesideSince
        case .breakerOpened, .probeEnded, .providerSwitched, .keyLimited, .keyDisabled: Version.providersSince
        case .taskParked, .deadLetterPurged: Version.waitingSince
        case .effectIntended, .effectDone: Version.effectsSince
        case .agentRemoved: Version.agentsSince
        case .userRemoved, .audited: Version.accessSince
        case .modelCheckpoint: Version.learningSince
        case .commitPinned: Version.inputsSince
        case .taskDeleted, .retentionAdvanced, .tasksExpired: Version.deletionSince
        case .leasesExpired: Version.workersSince
        case .stepSuspended, .messageSent: Version.suspensionsSince
        case .checkpointsRestored: Version.journalSince
        case .budgetReserved: Version.reservationsSince
        case .queueLimited: Version.teamsSince
        case .streamsWritten: Version.streamsSince
        case .queueDeployed, .taskMoved, .replayRequested: Version.workerVersionsSince
        case .backtestScored, .backtestEnded: Version.backtestsSince
        case .commandsBatched: Version.batchesSince
        case .historiesFolded, .historiesUnfolded: Version.foldingSince
        case .conversationChanged, .digestKeyCreated, .customerErasureStarted, .customerErasureReported:
            Version.chatsSince
        case .conversationArchiveOpened, .conversationsStored, .conversationLoaded,
            .conversationLossAccepted, .tasksErased, .conversationTokensEnded:
            Version.conversationsSince

        case .nodeAvailable(let command): needs(Version.restartIndexSince, if: command.lastSeenIndex > 0)
        case .nodeLeft(let command):
            max(
                needs(Version.silenceSince, if: command.departureCode == .silent),
                needs(Version.promptStepsSince, if: command.lastSeenIndex > 0),
                needs(Version.confirmedRestartSince, if: command.appliedIndex > 0))
        case .generationRaised(let command): needs(Version.rewritesSince, if: !command.laterOutcomes.isEmpty)
        case .persisted(let command): needs(Version.accessSince, if: command.throughAudit > 0)
        case .settingsChanged(let command):
            max(
                needs(Version.waitingSince, if: command.hasObserved || command.settings.limitsConcurrency),
                needs(Version.learningSince, if: command.settings.learnedSelection > 0),
                needs(Version.deletionSince, if: command.settings.hasRetention),
                needs(Version.teamsSince, if: command.settings.separatesTeams),
                needs(Version.foldingSince, if: command.settings.hasHistoryFields))

        case .conversationTokenCreated(let command):
            max(
                Version.conversationsSince,
                needs(Version.filesSince, if: command.spec.limits.fileMegabytes > 0),
                needs(Version.chatsSince, if: !command.spec.customer.isEmpty || command.spec.maySteer))
        case .conversationDeleted(let command):
            max(Version.conversationsSince, needs(Version.chatsSince, if: !command.customer.isEmpty))
        case .submitTask(let command):
            max(
                command.spec.requiredVersion,
                needs(Version.evidenceSince, if: !command.evidence.isEmpty),
                needs(Version.budgetChangesSince, if: command.spec.asksForBudget),
                needs(command.turn.requiredVersion, if: command.hasTurn))
        case .executeTask(let command): command.requiredVersion
        case .childSpawned(let command):
            max(
                Version.suspensionsSince, command.spec.requiredVersion,
                needs(Version.chatsSince, if: command.targetCode != .origin),
                needs(command.turn.requiredVersion, if: command.hasTurn))
        case .documentsChanged(let command):
            max(
                Version.documentsSince,
                needs(Version.journalSince, if: command.hasMessage),
                needs(Version.chatsSince, if: command.changes.contains { !$0.record.taskIds.isEmpty }),
                command.tasks.reduce(1) {
                    max($0, $1.spec.requiredVersion, needs($1.turn.requiredVersion, if: $1.hasTurn))
                })
        case .stepCompleted(let command):
            max(
                needs(Version.waitingSince, if: command.outcomeCode == .retry || command.retryMilliseconds > 0),
                needs(Version.promptStepsSince, if: command.sparesAttempt))
        case .stepDecided(let command):
            max(
                Version.waitingSince,
                needs(Version.workersSince, if: !command.request.isEmpty),
                needs(Version.budgetChangesSince, if: command.budgetMicroUsd > 0))
        case .usageReported(let command):
            max(
                needs(Version.workersSince, if: command.isCurrent),
                needs(Version.journalSince, if: command.reservation != 0),
                needs(Version.backtestsSince, if: command.hasBacktest),
                needs(Version.lastingReservationsSince, if: command.continuingReservation != 0))
        case .spendingReported(let command):
            max(
                Version.providersSince,
                needs(Version.lastingReservationsSince, if: command.hasID || !command.running.isEmpty))
        case .heldTasksDecided(let command):
            max(Version.teamsSince, needs(Version.assigneesSince, if: command.acceptsCallbacks))
        case .feedbackGiven(let command):
            max(
                Version.learningSince,
                needs(Version.trendsSince, if: !command.feedback.name.isEmpty || !command.feedback.named.isEmpty))

        case .agentDefined(let command):
            max(command.spec.requiredVersion, needs(Version.keyedCreationSince, if: command.hasIdempotency))
        case .userPut(let command):
            max(
                Version.accessSince,
                needs(Version.teamsSince, if: !command.spec.teams.isEmpty || !command.spec.groupTeams.isEmpty))
        case .credentialPut(let command):
            max(
                Version.accessSince,
                needs(Version.workersSince, if: !command.spec.key.queues.isEmpty),
                needs(Version.boundKeysSince, if: !command.spec.key.team.isEmpty))
        case .credentialsRemoved(let command):
            max(
                Version.accessSince,
                needs(Version.teamsSince, if: !command.successor.isEmpty || !command.expiredKey.isEmpty))
        case .secretChanged(let command):
            max(Version.inputsSince, needs(Version.teamsSince, if: !command.record.apiKey.isEmpty))

        case .conversationRequested(let command):
            max(Version.conversationsSince, needs(Version.verdictsSince, if: command.appliesIdlePeriod))
        case .backtestRequested(let command):
            max(
                Version.backtestsSince,
                needs(Version.verdictsSince, if: command.spec.isPromptDefault || command.spec.isModelDefault),
                needs(Version.verdictsSince, if: !command.spec.controlVersion.isEmpty),
                needs(Version.verdictsSince, if: command.runs.contains(where: \.isControl)))
        case .replayReported(let command):
            max(
                Version.workerVersionsSince,
                needs(Version.verdictsSince, if: !command.backtest.comparison.subject.isEmpty))
        case .jobsClaimed(let command): command.requiredVersion
        case .jobReported(let command):
            max(
                Version.workersSince,
                needs(Version.journalSince, if: !command.forgotten.isEmpty),
                needs(Version.workerVersionsSince, if: command.report.failure.reasonCode == .diverged),
                needs(Version.onceCheckpointsSince, if: command.report.failure.reasonCode == .outcomeUnknown),
                needs(Version.directoriesSince, if: command.conversation.hasDirectory),
                needs(Version.checkedUsageSince, if: command.hasExpectedUsage),
                needs(Version.conversationsSince, if: command.hasConversation))
        case .checkpointSaved(let command):
            max(
                Version.workersSince,
                needs(Version.journalSince, if: command.hasDetails),
                needs(Version.onceCheckpointsSince, if: command.details.onceCode != .unspecified),
                needs(Version.directoriesSince, if: command.details.hasDirectory),
                needs(Version.chatsSince, if: !command.takenMessages.isEmpty),
                needs(Version.agentControlSince, if: !command.cancelledChild.isEmpty))
        case .approvalRequested(let command):
            max(
                Version.workersSince,
                needs(Version.journalSince, if: command.timeoutMilliseconds > 0 || command.returnsRejection),
                needs(Version.conversationsSince, if: command.isPublic))
        case .waitRequested(let command):
            max(
                Version.suspensionsSince,
                needs(Version.agentControlSince, if: command.wait.hasApproval || command.hasDetails),
                needs(Version.agentControlSince, if: !command.subject.isEmpty),
                needs(Version.batchesSince, if: command.receives),
                needs(Version.conversationsSince, if: command.isPublic))
        case .modelResponseSaved(let command):
            max(Version.modelReplaySince, needs(Version.backtestsSince, if: command.checkpoint.details.hasModelCall))
        case .modelResponseTaken(let command):
            max(Version.modelReplaySince, needs(Version.backtestsSince, if: !command.candidates.isEmpty))
        }
    }
}

extension ExecuteTask {
    fileprivate var requiredVersion: UInt32 {
        let spec = archive.spec
        return max(
            spec.requiredVersion,
            needs(Version.evidenceSince, if: !evidence.isEmpty || hasArchive),
            needs(Version.waitingSince, if: onlyDeadLetter),
            needs(Version.journalSince, if: hasResumption || spec.hasLineage || archive.descendantCostMicroUsd > 0),
            needs(Version.teamsSince, if: !apiKey.isEmpty),
            needs(Version.assigneesSince, if: !spec.assignee.isEmpty || !spec.automation.callbackUser.isEmpty),
            needs(Version.agentControlSince, if: !resumption.droppedMessages.isEmpty),
            needs(Version.budgetChangesSince, if: resumption.budgetMicroUsd > 0),
            needs(Version.budgetChangesSince, if: spec.asksForBudget || spec.hasOwnBudgetMicroUsd),
            needs(Version.conversationsSince, if: spec.lineage.hasConversation),
            needs(Version.workerVersionsSince, if: !resumption.version.isEmpty),
            needs(Version.onceCheckpointsSince, if: resumption.hasSettlement),
            needs(Version.derivedChildKeysSince, if: !spec.lineage.callDigest.isEmpty))
    }
}

extension JobsClaimed {
    fileprivate var requiredVersion: UInt32 {
        max(
            Version.workersSince,
            needs(Version.journalSince, if: !agents.isEmpty || isProtocolTwo),
            needs(Version.teamsSince, if: hasGrant),
            needs(Version.workerVersionsSince, if: !version.isEmpty || supportsDryReplay),
            needs(Version.backtestsSince, if: supportsBacktests),
            needs(Version.verdictsSince, if: takesOnlyBacktests),
            needs(Version.batchesSince, if: hasOffer),
            needs(Version.conversationsSince, if: supportsConversations))
    }
}

extension TurnRequest {
    fileprivate var requiredVersion: UInt32 {
        max(
            Version.conversationsSince,
            needs(Version.filesSince, if: !files.isEmpty),
            needs(Version.chatsSince, if: ifBusyCode == .steer || !context.isEmpty),
            needs(Version.chatsSince, if: !retries.isEmpty || !sender.isEmpty))
    }
}

extension TaskSpec {
    fileprivate var requiredVersion: UInt32 {
        max(
            needs(Version.learningSince, if: hasConditions),
            needs(Version.inputsSince, if: namesInputs),
            needs(Version.documentsSince, if: hasAutomation),
            needs(Version.workersSince, if: hasWorkerFields),
            needs(Version.teamsSince, if: !team.isEmpty || !apiKey.isEmpty || separatesConcurrency),
            needs(Version.tagsSince, if: !tags.isEmpty),
            needs(Version.filesSince, if: !files.isEmpty),
            needs(Version.chatsSince, if: hasCustomer || lineage.hasOwners),
            needs(Version.agentControlSince, if: cancelsAtDeadline),
            needs(Version.conversationsSince, if: isTurn))
    }

    /// Whether it needs the machine version `ClusterState.workersSince`.
    public var hasWorkerFields: Bool { !concurrencyKey.isEmpty || concurrencyLimit > 0 || hasWorkerSteps }

    public var hasWorkerSteps: Bool { steps.contains { !$0.queue.isEmpty } }
}

extension AgentSpec {
    fileprivate var requiredVersion: UInt32 {
        max(
            Version.agentsSince,
            needs(Version.workersSince, if: hasWorkerFields),
            needs(Version.journalSince, if: hasDurabilityFields),
            needs(Version.teamsSince, if: !team.isEmpty || isShared),
            needs(Version.chatsSince, if: !conversationAgents.isEmpty),
            needs(Version.backtestsSince, if: recordDays > 0),
            needs(Version.verdictsSince, if: isPromptDefault || isModelDefault),
            needs(Version.conversationsSince, if: isConversation || idleSeconds > 0))
    }

    /// Whether it needs the machine version `ClusterState.workersSince`.
    public var hasWorkerFields: Bool { !queue.isEmpty || !mcpTools.isEmpty || maxTurns > 0 }

    /// Whether it needs the machine version `ClusterState.journalSince`.
    public var hasDurabilityFields: Bool { !childTaskTypes.isEmpty || cancelGraceSeconds > 0 || replayModelCalls }
}
