import ClusterState
import SwiftProtobuf
import TestSupport

extension CommandGenerator {
    mutating func deletionCommand(_ state: ClusterState) -> Command.OneOf_Body {
        if random.chance(10) { return .retentionAdvanced(RetentionAdvanced()) }
        let wantsFinished = random.chance(80)
        let tasks = state.tasks(tenant: "default", limit: 20) { !wantsFinished || $0.status.isTerminal }.tasks
        let id = tasks.randomElement(using: &random)?.key.id ?? "gone\(random.below(5))"
        if random.chance(15) { return .tasksExpired(.with { $0.taskIds = [id] }) }
        return .taskDeleted(.with { ($0.taskID, $0.requestedBy) = (id, "alice") })
    }
}
