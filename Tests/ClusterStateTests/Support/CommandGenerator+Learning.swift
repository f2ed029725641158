import ClusterState
import Foundation
import SwiftProtobuf
import TestSupport

extension CommandGenerator {
    mutating func learningCommand(_ state: ClusterState) -> Command.OneOf_Body {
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
        return .feedbackGiven(command)
    }
}
