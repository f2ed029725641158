import ClusterState
import SwiftProtobuf

extension ClusterState {
    /// The command that creates or replaces a manager.
    func putting(_ name: String, _ change: (inout UserSpec) -> Void = { _ in }) -> Command.OneOf_Body {
        var command = UserPut()
        command.name = name
        command.observedRevision = user(tenant: "default", name: name)?.record.revision ?? 0
        command.spec.roles = ["manager"]
        change(&command.spec)
        return .userPut(command)
    }
}

extension Command.OneOf_Body {
    static func defining(_ agent: String, queue: String) -> Self {
        var command = AgentDefined()
        command.agentID = agent
        command.requestedBy = "olga"
        command.spec.name = agent
        command.spec.taskTypes = [agent]
        command.spec.queue = queue
        return .agentDefined(command)
    }

    static func limiting(_ queue: String, to perMinute: UInt32) -> Self {
        var command = QueueLimited()
        command.queue = queue
        command.perMinute = perMinute
        return .queueLimited(command)
    }
}
