import ClusterState
import Raft
import SwiftProtobuf
import TestSupport

extension CommandGenerator {
    /// Tasks give their slot back, act on the world, and people decide.
    mutating func waitingCommand(_ state: ClusterState) -> Command.OneOf_Body {
        if random.chance(30) { return effect(state) }
        if random.chance(10) {
            let letter = state.deadLetters(tenant: "default").first?.key.id
            return .deadLetterPurged(.with { $0.taskID = letter ?? "t1" })
        }
        guard random.chance(55) else { return .stepDecided(decision(state)) }
        let task = running(state)
        var command = TaskParked()
        command.taskID = taskID(task)
        command.epoch = epoch(task)
        return .taskParked(command)
    }

    private mutating func effect(_ state: ClusterState) -> Command.OneOf_Body {
        let task = running(state)
        let known = task?.record.effects.randomElement(using: &random)
        if let known, random.chance(40) {
            var command = EffectDone()
            command.taskID = taskID(task)
            command.step = known.step
            command.key = known.key
            command.announcement = known.announcement &+ (random.chance(95) ? 0 : 1)
            command.outcome = "done"
            return .effectDone(command)
        }
        var command = EffectIntended()
        command.taskID = taskID(task)
        command.epoch = epoch(task)
        command.step = UInt32(random.below(task?.spec.steps.count ?? 1))
        command.key = "effect-\(random.below(3))"
        command.repeatCode = EffectRepeatCode(rawValue: random.chance(97) ? 1 + random.below(3) : 9) ?? .unsafe
        command.announcement = UInt64(random.below(1_000))
        command.description_p = "sends a letter"
        return .effectIntended(command)
    }

    private mutating func decision(_ state: ClusterState) -> StepDecided {
        var task = running(state)
        func awaited(_ task: TaskView?) -> [ApprovalRecord] {
            task?.record.approvals.filter { $0.code == .awaited } ?? []
        }
        for _ in 0..<20 where awaited(task).isEmpty { task = anyTask(state) { !$0.isTerminal } }
        let awaited = awaited(task).randomElement(using: &random)
        var command = StepDecided()
        command.taskID = taskID(task)
        command.stepID = "s\(random.chance(95) ? awaited?.step ?? 0 : UInt32(random.below(6)))"
        command.isApproved = random.chance(50)
        command.decidedBy = random.chance(98) ? "olga" : ""
        command.reason = "as agreed"
        if random.chance(20) { command.idempotency = idempotencyKey() }
        return command
    }
}
