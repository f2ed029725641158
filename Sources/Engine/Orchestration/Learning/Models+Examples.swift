import ClusterState
import Glibc
import Learning
import SwiftProtobuf

extension Features {
    init(
        taskType: String, agent: String, user: String, _ conditions: TaskConditions, planSteps: Int,
        descriptionBytes: Int, priority: UInt32
    ) {
        self.init(taskType: taskType, agent: agent, user: user)
        (provider, inputBytes) = (conditions.provider, Double(conditions.inputBytes))
        (load, openBreakers) = (
            Double(conditions.loadPermille) / 1_000, min(1, Double(conditions.openBreakersPermille) / 1_000)
        )
        (self.planSteps, self.priority) = (Double(max(1, planSteps)), Double(priority))
        // Longer instructions usually ask for more. 16 KB is the top of the scale.
        complexity = min(1, log2(1 + Double(descriptionBytes)) / 14)
    }
}

extension Models {
    mutating func learn(_ example: ExampleRecord) {
        let features = Features(
            taskType: example.taskType, agent: example.agent, user: example.createdBy, example.conditions,
            planSteps: Int(example.planSteps), descriptionBytes: Int(example.descriptionBytes),
            priority: example.priority)
        let score = example.hasScorePpm ? Double(example.scorePpm) / 1e6 : nil
        switch example.kindCode {
        case .completed, .failed, .timedOut:
            var result = StepResult(
                succeeded: example.kindCode == .completed, seconds: Double(example.durationMicroseconds) / 1e6)
            (result.timedOut, result.quality) = (example.kindCode == .timedOut, score)
            result.costUSD = Double(example.costMicroUsd) / 1e6
            learn(features, result)
            demand.forget(after: max(example.recordedWall, example.arrivedWall) / 1_000_000)
            demand.add(
                arrival: example.arrivedWall / 1_000_000, tasks: example.step == 0 ? 1 : 0, slotSeconds: result.seconds,
                tokens: Double(example.tokens), costUSD: result.costUSD)
        case .feedback:
            let previous = example.hasPreviousPpm ? Double(example.previousPpm) / 1e6 : nil
            guard let score, score != previous, !example.agent.isEmpty else { return }
            learn(feedback: score, replacing: previous, on: features)
        case .agentChanged: forgetRatings(of: example.agent)
        case .unspecified, .UNRECOGNIZED: break
        }
    }
}
