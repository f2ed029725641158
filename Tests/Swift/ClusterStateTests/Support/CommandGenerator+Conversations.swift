import FoundationEssentials
import Raft
import SwiftProtobuf
import TestSupport

@testable import ClusterState

extension CommandGenerator {
    mutating func conversationCommand(_ state: ClusterState) -> Command.OneOf_Body {
        let name = ConversationName.chat(random.chance(2) ? "" : "k\(random.below(6))")
        let known = state.conversation(named: name, tenant: "default") ?? ConversationRecord()
        if state.supportsChats, random.chance(12) { return chatCommand(state) }
        let actor = random.chance(70) ? "alice" : ""
        switch random.below(100) {
        case 0..<4: return conversationFlush(state)
        case 4..<20: return turn(to: name, state)
        case 20..<30: return turnClaim(state)
        case 30..<45: return turnReport(state)
        case 45..<65: return archiveWrite(state)
        case 65..<85: return .conversationLoaded(load(state))
        case 85..<91:
            var command = ConversationRequested()
            command.name = name
            command.observedRevision = known.revision
            command.appliesIdlePeriod = state.supportsVerdicts && random.chance(30)
            if let turn = conversationArchive.turn(oddNumber(), of: known) { command.turn = turn }
            return .conversationRequested(command)
        case 91..<96:
            var command = ConversationLossAccepted()
            if random.chance(80) { command.name = name }
            command.incarnation = known.incarnation
            if random.chance(30) { command.gaps = oddGaps() }
            return .conversationLossAccepted(command)
        case 96..<98:
            var command = TasksErased()
            command.taskIds = [state.taskKeys.randomElement(using: &random)?.id ?? ""]
            command.requestedBy = actor
            return .tasksErased(command)
        default:
            var command = ConversationDeleted()
            command.name = name
            command.requestedBy = actor
            return .conversationDeleted(command)
        }
    }

    private mutating func turn(to name: ConversationName, _ state: ClusterState) -> Command.OneOf_Body {
        if state.agent(tenant: "default", id: name.agent) == nil,
            case .agentDefined(var command) = Command.OneOf_Body.defining(name.agent, queue: "q0")
        {
            command.spec.isConversation = true
            command.spec.idleSeconds = 5_000
            return .agentDefined(command)
        }
        var command = SubmitTask()
        command.taskID = "turn\(state.index.rawValue)"
        command.spec = .simple
        command.spec.isTurn = true
        command.spec.deadlineMilliseconds = 600_000
        command.spec.steps[0].agent = name.agent
        command.spec.steps[0].queue = "q0"
        command.turn.name = name
        command.turn.ifBusyCode = IfBusyCode(rawValue: random.below(4)) ?? .queue
        command.turn.message = Payload(bytes: "message \(random.below(100))".utf8)
        return .submitTask(command)
    }

    private mutating func turnClaim(_ state: ClusterState) -> Command.OneOf_Body {
        while true {
            guard case .jobsClaimed(var command) = workerCommand(state) else { continue }
            command.isProtocolTwo = true
            command.supportsConversations = true
            return .jobsClaimed(command)
        }
    }

    private mutating func turnReport(_ state: ClusterState) -> Command.OneOf_Body {
        guard let job = state.leasedJobs.first(where: { state.isTurn($0.task.key) }) else { return turnClaim(state) }
        var command = JobReported()
        command.leaseSha256 = job.record.lease.sha256
        command.report.taskID = job.task.key.id
        command.report.outcomeCode = .completed
        command.conversation.items = (0..<random.below(9)).map { Payload(bytes: "history item \($0)".utf8) }
        command.conversation.state = Payload(bytes: "state \(random.below(1_000))".utf8)
        command.conversation.replacesHistory = random.chance(20)
        return .jobReported(command)
    }

    private mutating func archiveWrite(_ state: ClusterState) -> Command.OneOf_Body {
        if random.chance(2) { conversationArchive = MockArchive() }
        let body = conversationArchive.write(state)
        guard case .conversationsStored(var command) = body, !command.conversations.isEmpty, random.chance(10) else {
            return body
        }
        command.conversations[0].turnsEnd = oddNumber()
        command.conversations[0].itemsEnd = oddNumber()
        command.conversations[0].gaps = oddGaps()
        return .conversationsStored(command)
    }

    private mutating func load(_ state: ClusterState) -> ConversationLoaded {
        guard let waiting = Array(state.conversationsToLoad).randomElement(using: &random),
            var command = conversationArchive.load(waiting, in: state)
        else { return ConversationLoaded() }
        switch random.below(30) {
        case 0: command.archived.head.historyEnd = oddNumber()
        case 1: command.archived.head.lastTurn = UInt32(clamping: oddNumber())
        case 2: command.archived.head.gaps = oddGaps()
        case 3: command.archived.head.queuedTurns = [UInt32(clamping: oddNumber())]
        case 4: command.archived.incarnation = state.tables.conversations.rows.first?.key.value ?? 0
        case 5: command.turns += command.turns
        default: break
        }
        return command
    }

    private mutating func oddNumber() -> UInt64 { random.chance(20) ? .max : UInt64(random.below(6)) }

    private mutating func oddGaps() -> ConversationGaps {
        var gap = HistoryGap()
        gap.start = oddNumber()
        gap.end = oddNumber()
        var gaps = ConversationGaps()
        gaps.items = [gap]
        gaps.turnsEnd = oddNumber()
        return gaps
    }
}
