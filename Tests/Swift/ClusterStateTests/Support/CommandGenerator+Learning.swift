import ClusterState
import Foundation
import SwiftProtobuf
import TestSupport

extension CommandGenerator {
    mutating func learningCommand(_ state: ClusterState) -> Command.OneOf_Body {
        if random.chance(30) { return inputCommand(state) }
        if random.chance(30) {
            var checkpoint = ModelCheckpoint()
            checkpoint.generation = UInt32(random.below(3))
            checkpoint.through = UInt64(random.below(Int(state.lastExample) + 2))
            checkpoint.models = Data(count: random.below(50))
            return .modelCheckpoint(checkpoint)
        }
        var command = FeedbackGiven()
        command.taskID = state.tasks(tenant: "default", limit: 20).tasks.randomElement(using: &random)?.key.id ?? "gone"
        command.feedback.scorePpm = UInt32(random.below(1_100_000))
        command.agents = (0..<random.below(3)).map { "a\($0)" }
        if state.supportsTrends, command.feedback.scorePpm.isMultiple(of: 2) {
            command.feedback.name = "s\(command.agents.count)"
        }
        return .feedbackGiven(command)
    }

    private mutating func inputCommand(_ state: ClusterState) -> Command.OneOf_Body {
        if random.chance(50), let task = state.tasks(tenant: "default", limit: 20).tasks.randomElement(using: &random) {
            let pin = PinnedCommit("c\(random.below(9))", of: "r\(random.below(2))")
            return .commitPinned(.with { ($0.taskID, $0.epoch, $0.pin) = (task.key.id, task.record.epoch, pin) })
        }
        var command = SecretChanged()
        command.name = "s\(random.below(3))"
        command.observedRevision = state.secret(tenant: "default", name: command.name)?.revision ?? 0
        if random.chance(70) { command.record.sealed = Data(count: random.below(50)) }
        return .secretChanged(command)
    }
}
