import ClusterState
import Foundation
import SwiftProtobuf
import TestSupport

extension CommandGenerator {
    mutating func documentCommand(_ state: ClusterState) -> Command.OneOf_Body {
        var command = DocumentsChanged()
        command.changes = (0..<random.below(4)).map { _ in change(state) }
        command.isNewWork = random.chance(30)
        if random.chance(20) {
            var task = SubmitTask()
            (task.taskID, task.spec.title, task.spec.taskType) = ("d\(random.below(500))", "t", "t")
            (task.spec.steps, task.spec.autoExecute) = (TaskSpec.steps(1), random.chance(70))
            task.spec.automation.runAtWall = UInt64(random.below(2))
            task.spec.automation.callbackURL = random.chance(50) ? "https://example.com" : ""
            command.tasks = random.chance(90) ? [task] : [task, task]
        }
        if random.chance(20) {
            command.releasedTaskID =
                state.tasks(tenant: "default", limit: 20).tasks.randomElement(using: &random)?.key.id ?? "gone"
        }
        return .documentsChanged(command)
    }

    private mutating func change(_ state: ClusterState) -> DocumentChange {
        var change = DocumentChange()
        (change.collection, change.id) = (random.chance(97) ? "c\(random.below(2))" : "", "d\(random.below(6))")
        change.isConditional = random.chance(50)
        change.observedRevision =
            random.chance(90) ? state.document("default", change.collection, change.id)?.record.revision ?? 0 : 1
        guard random.chance(75) else { return change }
        change.record.body = Data(count: random.below(50))
        change.record.queue = ["", "q", DocumentName.rules(on: .taskCompleted)][random.below(3)]
        (change.record.dueWall, change.record.isHistory) = (UInt64(random.below(3)), random.chance(30))
        change.lifetimeMilliseconds = random.chance(50) ? UInt64(random.below(5_000)) : 0
        return change
    }
}
