import FoundationEssentials
import Raft
import SwiftProtobuf
import TestSupport

@testable import ClusterState

extension CommandGenerator {
    /// Customers, steering and repair. It needs version 14.
    mutating func chatCommand(_ state: ClusterState) -> Command.OneOf_Body {
        let running = state.leasedJobs.compactMap { state.turn(of: $0.task.key)?.conversation.name }
        let name = Array(running).randomElement(using: &random) ?? .chat("k\(random.below(6))")
        let customer = Customer("c\(random.below(2))", of: name)
        var message = SubmitTask.turn("chat\(state.index.rawValue)", to: name)
        message.spec.deadlineMilliseconds = 600_000
        switch random.below(20) {
        case 0 where !state.hasDigestKey:
            return .digestKeyCreated(.with { $0.key = Data(count: ClusterState.digestKeyBytes) })
        case 0: return .erasing(customer)
        case 1..<4:
            var command = CustomerErasureReported()
            let erasure = state.runningErasures(tenant: "default").first
            command.customer = erasure?.customer ?? customer
            command.startedRevision = erasure?.startedRevision ?? 0
            command.isFinished = random.chance(80)
            return .customerErasureReported(command)
        case 4:
            let idle = ConversationName.chat("k\(random.below(6))")
            var command = ConversationChanged()
            command.name = idle
            command.observedRevision = state.conversation(named: idle, tenant: "default")?.revision ?? 0
            command.change.state = payload(40)
            command.change.replacesHistory = random.chance(50)
            command.change.items = (0..<random.below(3)).map { Payload(bytes: "set item \($0)".utf8) }
            return .conversationChanged(command)
        case 5:
            guard let (conversation, turn) = state.taskKeys.randomElement(using: &random).flatMap(state.turn(of:))
            else { return .submitTask(message) }
            return .submitTask(.retry(message.taskID, of: turn, in: conversation.name))
        case 6..<9:
            message.turn.name = .chat("k\(random.below(6))")
            message.spec.customer = customer
            return .submitTask(message)
        default:
            message.turn.ifBusyCode = .steer
            if random.chance(30) { message.turn.context = Data("{}".utf8) }
            return .submitTask(message)
        }
    }

    /// A worker takes offered messages, or sends a turn to a conversation of its choice. Nil if it does neither.
    mutating func chatLeaseCommand(_ state: ClusterState, newID: String) -> Command.OneOf_Body? {
        let jobs = Array(state.leasedJobs)
        let steered = jobs.filter { state.steeringTurns(of: $0.task.key).contains(where: \.takenBy.isEmpty) }
        if random.chance(40), let job = steered.randomElement(using: &random) {
            let offered = state.steeringTurns(of: job.task.key).filter { $0.takenBy.isEmpty || random.chance(10) }
            return .taking(offered.map(\.taskID), as: newID, by: StepHolder(job))
        }
        guard random.chance(4), let job = jobs.randomElement(using: &random) else { return nil }
        let name = state.conversationName(agent: "chat", key: "k\(random.below(6))", for: job.task)
        return .sending(.turn(newID, to: name), random.chance(50) ? .shared : .customer, by: StepHolder(job))
    }
}
