import ClusterState
import SwiftProtobuf

extension SubmitTask {
    static func retry(_ id: String, of turn: TurnRecord, in name: ConversationName = .chat()) -> SubmitTask {
        var command = SubmitTask.turn(id, to: name)
        command.turn.retries = turn.taskID
        command.turn.sender = turn.sender
        command.turn.messageKey = turn.retryKey
        return command
    }
}

extension Command.OneOf_Body {
    static func erasing(_ customer: Customer) -> Self {
        var command = CustomerErasureStarted()
        command.customer = customer
        command.requestedBy = "alice"
        return .customerErasureStarted(command)
    }

    static func taking(_ messages: [String], as name: String = "messages", by holder: StepHolder) -> Self {
        var command = CheckpointSaved()
        command.holder = holder
        command.name = name
        command.value = Payload(bytes: "[]".utf8)
        command.takenMessages = messages
        return .checkpointSaved(command)
    }

    static func sending(_ task: SubmitTask, _ target: TurnTargetCode, by holder: StepHolder) -> Self {
        guard case .childSpawned(var command) = reporting(task, by: holder) else {
            preconditionFailure("a report is a child")
        }
        command.targetCode = target
        return .childSpawned(command)
    }
}
