import ClusterState
import Raft
import SwiftProtobuf
import TestSupport

extension CommandGenerator {
    /// Workers wait, suspend their steps and start children, and users send messages.
    mutating func waitCommand(_ state: ClusterState, _ job: JobView?) -> Command.OneOf_Body {
        let topic = "t\(random.below(2))"
        guard let job, random.chance(80) else {
            let task = anyTask(state) { !$0.isTerminal }
            return .sending("a longer text", on: random.chance(97) ? topic : "\0", to: taskID(task))
        }
        var holder = StepHolder()
        holder.taskID = job.task.key.id
        holder.step = job.record.step
        holder.leaseSha256 = job.record.lease.sha256
        let rows = state.checkpoints(of: job.task.key, step: holder.step)
        let pending = rows.filter { $0.record.hasWait && $0.record.details.contentCode == .pending }.map(\.name)
        if random.chance(pending.isEmpty ? 3 : 50) { return .suspending(holder, for: pending) }
        let milliseconds = random.chance(60) ? UInt64(random.below(3) * 20_000) : nil
        switch random.below(10) {
        case 0..<3:
            return .spawning("child\(state.index.rawValue)", job.task.spec, by: holder, detached: random.chance(30))
        case 3:
            var request = ApprovalRequested()
            request.holder = holder
            request.name = "pay"
            request.subject = "pay"
            request.timeoutMilliseconds = milliseconds ?? 0
            request.returnsRejection = random.chance(50)
            return .approvalRequested(request)
        case 4: return .reserving(UInt64(random.below(10)), by: holder)
        default:
            let children = rows.filter(\.record.hasChild).map(\.record.child.taskID)
            return .waiting(
                pending.first ?? "c\(random.below(8))", by: holder, topics: random.chance(60) ? [topic] : [],
                children: children, any: random.chance(30), milliseconds: milliseconds, takes: random.chance(80))
        }
    }
}
