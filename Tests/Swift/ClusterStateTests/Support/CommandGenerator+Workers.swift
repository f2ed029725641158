import ClusterState
import FoundationEssentials
import Raft
import SwiftProtobuf
import TestSupport

extension CommandGenerator {
    mutating func addWorkerFields(to spec: inout TaskSpec) {
        for ordinal in spec.steps.indices {
            if random.chance(70) { spec.steps[ordinal].queue = "q\(random.below(2))" }
            if random.chance(70) { spec.steps[ordinal].requiresApproval = false }
            if random.chance(30) { spec.steps[ordinal].needs = [] }
        }
        if random.chance(30) {
            (spec.concurrencyKey, spec.concurrencyLimit) = ("k\(random.below(3))", UInt32(random.below(4)))
        }
    }

    /// Workers claim, store checkpoints, request approvals, report and die. Executors store checkpoints too.
    mutating func workerCommand(_ state: ClusterState) -> Command.OneOf_Body {
        let job = Array(state.leasedJobs).randomElement(using: &random)
        if random.chance(job == nil ? 70 : 15) {
            var claim = JobsClaimed()
            (claim.queues, claim.worker) = (random.chance(70) ? ["q0", "q1"] : ["q0"], "w")
            claim.timeoutMilliseconds = random.chance(98) ? 3_000 : 0
            claim.leaseSha256 = (0..<random.below(4)).map { _ in lease(random.below(200)) }
            return .jobsClaimed(claim)
        }
        var holder = StepHolder()
        if let job, random.chance(80) {
            (holder.taskID, holder.step) = (taskID(job.task), job.record.step)
            holder.leaseSha256 = random.chance(95) ? job.record.lease.sha256 : lease(random.below(200))
        } else {
            let task = running(state)
            (holder.taskID, holder.epoch, holder.step) = (taskID(task), epoch(task), UInt32(random.below(2)))
        }
        let (name, value) = ("c\(random.below(4))", payload(40))
        switch random.below(100) {
        case 0..<30:
            return .checkpointSaved(
                .with { ($0.holder, $0.name, $0.value, $0.usage.costMicroUsd) = (holder, name, value, 3) })
        case 30..<40:
            return .approvalRequested(
                .with { ($0.holder, $0.name, $0.subject, $0.details) = (holder, name, "pay", value) })
        case 40..<55:
            let term = term.rawValue - (random.chance(5) ? 1 : 0)
            return .leasesExpired(.with { ($0.proposerTerm, $0.leaseSha256) = (term, [holder.leaseSha256]) })
        case 55..<60:
            return .usageReported(
                .with {
                    ($0.taskID, $0.step, $0.isCurrent, $0.usage.costMicroUsd) = (holder.taskID, holder.step, true, 5)
                })
        default:
            var report = StepCompleted()
            (report.taskID, report.step, report.result) = (holder.taskID, holder.step, payload(700))
            report.outcomeCode = [.completed, .completed, .failed, .retry, .retry, .skipped][random.below(6)]
            (report.sparesAttempt, report.retryMilliseconds) = (random.chance(30), UInt64(random.below(3) * 50_000))
            if random.chance(60) { report.finish = random.chance(50) ? .resultOfStep(holder.step) : .failed }
            return .jobReported(.with { ($0.leaseSha256, $0.report) = (holder.leaseSha256, report) })
        }
    }

    private func lease(_ number: Int) -> Data { Data(repeating: UInt8(number), count: 32) }
}
