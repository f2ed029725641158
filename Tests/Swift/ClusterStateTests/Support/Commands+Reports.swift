import ClusterState
import SwiftProtobuf

extension SubmitTask {
    static func turn(_ id: String, to name: ConversationName = .chat()) -> SubmitTask {
        var command = SubmitTask()
        command.taskID = id
        command.spec = .simple
        command.spec.isTurn = true
        command.spec.steps[0].agent = name.agent
        command.spec.steps[0].queue = "q0"
        command.turn.name = name
        command.turn.message = Payload(bytes: "message of \(id)".utf8)
        return command
    }
}

extension TaskSpec {
    /// One step for the workers of the conversations' queue.
    static var job: TaskSpec {
        var spec = TaskSpec.simple
        spec.steps[0].queue = "q0"
        return spec
    }
}

extension StepHolder {
    init(_ job: JobView) {
        self.init()
        taskID = job.task.key.id
        step = job.record.step
        leaseSha256 = job.record.lease.sha256
    }
}

extension Command.OneOf_Body {
    static func reporting(_ task: SubmitTask, by holder: StepHolder) -> Self {
        var command = ChildSpawned()
        command.holder = holder
        command.name = task.taskID
        command.child.taskID = task.taskID
        command.child.isDetached = true
        command.spec = task.spec
        command.turn = task.turn
        return .childSpawned(command)
    }
}
