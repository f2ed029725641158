import ClusterState
import SwiftProtobuf
import TestSupport

extension CommandGenerator {
    /// Workers wait for approvals and cancel children, and users decide requests and drop messages.
    mutating func controlCommand(_ state: ClusterState) -> Command.OneOf_Body {
        let tasks = state.tasks(tenant: "default", limit: .max) { _ in true }.tasks
        if random.chance(25),
            let task = tasks.filter({ !$0.record.approvalWaits.isEmpty }).randomElement(using: &random),
            let request = task.record.approvalWaits.randomElement(using: &random)
        {
            var command = StepDecided()
            command.taskID = task.key.id
            command.stepID = task.spec.steps[Int(request.step)].id
            command.request = random.chance(80) ? request.request : ""
            command.isApproved = random.chance(50)
            command.decidedBy = "olga"
            return .stepDecided(command)
        }
        guard random.chance(90), let job = Array(state.leasedJobs).randomElement(using: &random) else {
            let task = tasks.filter(\.record.isResumable).randomElement(using: &random)
            let rows = task.map { state.mailbox(of: $0.key) + state.checkpoints(of: $0.key, step: 0) } ?? []
            let message = rows.filter(\.record.hasMessage).randomElement(using: &random)
            var command = ExecuteTask()
            command.taskID = task?.key.id ?? "none"
            command.resumption.droppedMessages = [message?.record.message.sequence ?? 1]
            return .executeTask(command)
        }
        var holder = StepHolder()
        holder.taskID = job.task.key.id
        holder.step = job.record.step
        holder.leaseSha256 = job.record.lease.sha256
        let name = "c\(4 + random.below(12))"
        if random.chance(25) {
            let child = state.checkpoints(of: job.task.key, step: holder.step).first(where: \.record.hasChild)
            var command = CheckpointSaved()
            command.holder = holder
            command.name = name
            command.value = Payload(bytes: "null".utf8)
            command.cancelledChild = child?.record.child.taskID ?? holder.taskID
            return .checkpointSaved(command)
        }
        var command = WaitRequested()
        command.holder = holder
        command.name = name
        command.call = "call"
        command.wait.approval.name = "pay"
        command.subject = random.chance(97) ? "Pay" : ""
        command.details = Payload(bytes: String(repeating: "x", count: random.chance(20) ? 5_000 : 5).utf8)
        command.takesOutcome = random.chance(80)
        if random.chance(50) { command.timeoutMilliseconds = UInt64(random.below(3) * 10_000) }
        return .waitRequested(command)
    }
}
