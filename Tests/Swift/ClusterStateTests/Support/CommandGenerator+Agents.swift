import ClusterState
import Raft
import SwiftProtobuf
import TestSupport

extension CommandGenerator {
    /// About a few agents, more than the tight limits keep.
    mutating func agentCommand(_ state: ClusterState) -> Command.OneOf_Body {
        let id = random.chance(98) ? "a\(random.below(4))" : ["", "A", "ä"][random.below(3)]
        let revision = state.agent(tenant: "default", id: id)?.record.revision ?? 0
        let observed = random.chance(90) ? revision : UInt64(random.below(500))
        if random.chance(35) {
            return .agentRemoved(
                .with {
                    $0.agentID = id
                    $0.observedRevision = observed
                })
        }
        var command = AgentDefined()
        command.agentID = id
        command.observedRevision = observed
        command.requestedBy = "olga"
        command.spec.name = "Agent \(random.below(3))"
        command.spec.prompt = "Look."
        command.spec.tools = random.chance(98) ? ["read_file"] : []
        command.spec.taskTypes = ["review"]
        if state.machineVersion >= ClusterState.keyedCreationSince, random.chance(30) {
            command.idempotency = idempotencyKey()
        }
        return .agentDefined(command)
    }
}
