package import Access
package import ClusterState
import HTTPTypes
import Orchestration

extension Call {
    /// What the audit chain says of the request: who, what, where from. What came of it is added where that is known.
    /// - Parameter resource: what it is about, such as `task/task_01…`.
    package func act(_ resource: String = "") -> Act {
        var act = Act(auditAction, on: resource, by: principal, from: origin)
        // The chain is permanent, so it keeps no text that the public has chosen.
        if principal == nil || isFromVisitor, header(.requestID) != nil { act.requestID = "" }
        return act
    }

    var isFromVisitor: Bool { principal?.conversationToken != nil }

    package var tenant: String { principal?.tenant ?? Cluster.defaultTenant }
}

extension Act {
    /// - Parameter principal: nil for somebody of whom nothing is known.
    package init(_ action: String, on resource: String, by principal: Principal?, from origin: Origin) {
        self.init()
        actor = principal?.name ?? ""
        self.action = action
        self.resource = resource
        address = origin.address
        requestID = origin.requestID
        if case .apiKey(let id)? = principal?.credential { details = "with the key \(id)" }
        if let id = principal?.conversationToken { details = "with \(ConversationTokenRecord.sender(id))" }
    }
}

extension Command.OneOf_Body {
    /// What the audit event of a command says besides its resource; nil for nothing.
    var auditDetails: String? {
        if case .queueDeployed(let command) = self, !command.version.isEmpty {
            return "version \(command.version) for \(command.percent) percent"
        }
        guard case .taskMoved(let command) = self else { return nil }
        return "\(command.isForced ? "forced to" : "to") version \(command.version)"
    }

    /// What a client's command is about, as the audit chain names it. Empty for those that only nodes propose, and for
    /// those of the room Access, which gets its acts from the handlers.
    package var resource: String {
        switch self {
        case .submitTask(let command): "task/\(command.taskID)"
        case .executeTask(let command): "task/\(command.taskID)"
        case .cancelTask(let command): "task/\(command.taskID)"
        case .taskDeleted(let command): "task/\(command.taskID)"
        case .stepDecided(let command): "task/\(command.taskID)/\(command.stepID)"
        case .deadLetterPurged(let command): "task/\(command.taskID)"
        case .conversationDeleted(let command): "conversation/\(command.name.digest)"
        // Apply names these two, and the conversations of the other commands, by a keyed digest.
        case .conversationChanged: "conversation"
        case .customerErasureStarted: "customer"
        case .digestKeyCreated, .customerErasureReported: ""
        case .conversationLossAccepted(let command):
            command.hasName ? "conversation/\(command.name.digest)" : "conversations"
        case .conversationArchiveOpened, .conversationsStored, .conversationLoaded, .conversationRequested,
            .tasksErased:
            ""
        case .conversationTokenCreated(let command): "agent/\(command.spec.name.agent)"
        case .conversationTokensEnded(let command): "agent/\(command.name.agent)"
        case .agentDefined(let command): "agent/\(command.agentID)"
        case .agentRemoved(let command): "agent/\(command.agentID)"
        case .breakerOpened(let command): "provider/\(command.providerID)"
        case .providerSwitched(let command): "provider/\(command.providerID)"
        case .feedbackGiven(let command): "task/\(command.taskID)"
        case .secretChanged(let command): "secret/\(command.name)"
        case .documentsChanged(let command): command.changes.first.map { "\($0.collection)/\($0.id)" } ?? ""
        case .messageSent(let command): "task/\(command.taskID)"
        case .childSpawned(let command): "task/\(command.child.taskID)"
        case .waitRequested, .stepSuspended, .commandsBatched: ""
        case .queueLimited(let command): "queue/\(command.queue)"
        case .queueDeployed(let command): "queue/\(command.queue)"
        case .taskMoved(let command): "task/\(command.taskID)"
        case .replayRequested, .replayReported, .backtestScored: ""
        case .backtestRequested(let command): "agent/\(command.spec.agent)"
        case .backtestEnded(let command): "backtest/\(BacktestRecord.name(of: command.backtest))"
        case .settingsChanged: "cluster/settings"
        case .memberAdded(let command): "member/\(command.nodeID)"
        case .membersRemoved(let command): "member/\(command.nodeIds.map { "\($0)" }.joined(separator: ","))"
        case .memberReplaced(let command): "member/\(command.nodeID)"
        case .memberReincarnated(let command): "member/\(command.nodeID)"
        case .nodeDrainRequested(let command): "member/\(command.nodeID)"
        case .clusterCreated, .nodeAvailable, .nodeSuspended, .nodeLeft, .sessionEnded, .setMachineVersion,
            .generationRaised, .timersDue, .taskStarted, .taskParked, .stepStarted, .stepCompleted, .resultChunk,
            .taskFinished, .cancelAcknowledged, .usageReported, .effectIntended, .effectDone, .persisted,
            .projectionRewound, .probeEnded, .keyLimited, .keyDisabled, .spendingReported, .membersFounded, .userPut,
            .modelResponseSaved, .modelResponseTaken, .historiesFolded, .historiesUnfolded,
            .userRemoved, .credentialPut, .credentialsRemoved, .audited, .modelCheckpoint, .commitPinned,
            .retentionAdvanced, .tasksExpired, .jobsClaimed, .jobReported, .leasesExpired, .checkpointSaved,
            .approvalRequested, .budgetReserved, .streamsWritten, .checkpointsRestored, .heldTasksDecided:
            ""
        }
    }
}
