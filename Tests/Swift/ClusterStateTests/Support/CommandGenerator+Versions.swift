import ClusterState
import Raft
import SwiftProtobuf
import TestSupport

extension CommandGenerator {
    /// Empty for none.
    mutating func workerVersion() -> String { ["", "v1", "v1", "v2"][random.below(4)] }

    /// Operators deploy, edit prompts and move tasks, and workers run dry replays or die in them.
    mutating func versionCommand(_ state: ClusterState) -> Command.OneOf_Body {
        if let replay = state.leasedReplays.randomElement(using: &random), random.chance(50) {
            return command(forReplay: replay)
        }
        let queue = "q\(random.below(2))"
        guard let task = anyTask(state, where: { !$0.isTerminal }), random.chance(75) else {
            let percent = [100, 100, 30, 70, UInt32(random.below(200))][random.below(5)]
            return .deploying(workerVersion(), percent: percent, on: queue, isRollback: random.chance(20))
        }
        let step = UInt32(random.chance(70) ? 0 : random.below(3))
        switch random.below(3) {
        case 0: return state.editing(task.spec.steps[0].agent, queue: queue, prompt: "prompt \(random.below(3))")
        case 1: return .moving(task, step: step, to: workerVersion(), isForced: random.chance(30))
        default: return .replaying(task.key.id, step: step, on: workerVersion())
        }
    }

    private mutating func command(forReplay replay: JobView) -> Command.OneOf_Body {
        var holder = StepHolder()
        holder.taskID = replay.task.key.id
        holder.step = replay.record.step
        holder.leaseSha256 = replay.record.lease.sha256
        switch random.below(3) {
        case 0: return modelCall(under: holder, request: "c\(random.below(4))")
        case 1: return .reporting(ReplayOutcomeCode.allCases[random.below(4)], by: holder)
        default:
            var command = LeasesExpired()
            command.proposerTerm = term.rawValue
            command.leaseSha256 = [holder.leaseSha256]
            return .leasesExpired(command)
        }
    }
}
