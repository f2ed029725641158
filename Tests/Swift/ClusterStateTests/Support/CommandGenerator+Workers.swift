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
        if state.supportsWorkerVersions, random.chance(12) { return versionCommand(state) }
        if state.supportsTeams, random.chance(12) { return sharingCommand(state) }
        if state.keepsJournal, random.chance(15) { return waitCommand(state, job) }
        if state.keepsJournal, random.chance(25), let command = journalCommand(state, job) { return command }
        if random.chance(job == nil ? 70 : 15) {
            var claim = JobsClaimed()
            (claim.queues, claim.worker) = (random.chance(70) ? ["q0", "q1"] : ["q0"], "w")
            claim.timeoutMilliseconds = random.chance(98) ? 3_000 : 0
            claim.leaseSha256 = (0..<random.below(4)).map { _ in lease(random.below(200)) }
            claim.isProtocolTwo = state.keepsJournal && random.chance(70)
            if state.supportsTeams { claim.grant = Grant(user: anyUser(state)) }
            if state.supportsWorkerVersions {
                claim.version = workerVersion()
                claim.supportsDryReplay = random.chance(80)
            }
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
        if state.keepsJournal, random.chance(12) { return streamCommand(for: holder) }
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

    private mutating func anyUser(_ state: ClusterState) -> String {
        anyTask(state) { !$0.isTerminal }?.grant.user ?? "olga"
    }

    /// Administrators disable and enable users, decide about held tasks, limit queues and delete their agents.
    private mutating func sharingCommand(_ state: ClusterState) -> Command.OneOf_Body {
        let held = state.tasks(tenant: "default", limit: 2) { !$0.record.revocation.isEmpty }.tasks
        let disabled = state.users(tenant: "default").first { $0.record.spec.isDisabled }?.name
        if disabled == nil, !held.isEmpty {
            var command = HeldTasksDecided()
            command.taskIds = held.map(\.key.id)
            command.user = random.chance(70) ? anyUser(state) : ""
            return .heldTasksDecided(command)
        }
        if disabled != nil || random.chance(30) {
            return state.putting(disabled ?? anyUser(state)) { $0.isDisabled = disabled == nil }
        }
        let id = anyTask(state) { !$0.isTerminal }?.spec.steps.first?.agent ?? "a0"
        guard state.agent(tenant: "default", id: id) != nil else { return .defining(id, queue: "q0") }
        if random.chance(30) { return .agentRemoved(.with { $0.agentID = id }) }
        return .limiting("q0", to: UInt32(random.below(3) * 30))
    }

    /// Workers store and forget errors and reserve budget; users resume tasks, and the leader restores them.
    private mutating func journalCommand(_ state: ClusterState, _ job: JobView?) -> Command.OneOf_Body? {
        let name = "c\(random.below(4))"
        if let task = state.restoringTasks.first(where: { _ in true }) {
            var command = CheckpointsRestored()
            (command.taskID, command.attempt) = (task.key.id, task.record.attempt)
            (command.part, command.isLast) = (task.record.restore.nextPart, random.chance(60))
            command.problem = random.chance(20) ? "lost" : ""
            if random.chance(10) { command.data = Data([UInt8(random.below(256))]) }
            return .checkpointsRestored(command)
        }
        guard let job, random.chance(60) else {
            var command = execution(state)
            let failed = state.tasks(tenant: "default", limit: 1) { $0.record.isResumable }.tasks.first
            if let failed, random.chance(70) { command.taskID = failed.key.id }
            command.resumption.from = random.chance(30) ? name : ""
            if state.supportsWorkerVersions { command.resumption.version = workerVersion() }
            if state.supportsOnceCheckpoints, command.resumption.from.isEmpty, random.chance(40) {
                command.resumption.settlement.checkpoint = name
                command.resumption.settlement.value = Data((random.chance(50) ? "1" : "").utf8)
            }
            return .executeTask(command)
        }
        let holder = StepHolder.with {
            ($0.taskID, $0.step, $0.leaseSha256) = (job.task.key.id, job.record.step, job.record.lease.sha256)
        }
        if random.chance(20) { return modelCall(under: holder, request: name) }
        switch random.below(4) {
        case 0:
            let (id, amount) = (UInt64(random.below(3)), UInt64(random.below(10)))
            return .budgetReserved(.with { ($0.holder, $0.id, $0.microUsd) = (holder, id, amount) })
        case 1:
            var command = JobReported()
            (command.leaseSha256, command.forgotten) = (holder.leaseSha256, [name])
            (command.report.taskID, command.report.step) = (holder.taskID, holder.step)
            (command.report.outcomeCode, command.report.finish) = (random.chance(50) ? .retry : .failed, .failed)
            return .jobReported(command)
        default:
            var command = CheckpointSaved()
            (command.holder, command.name) = (holder, name)
            command.details.contentCode = random.chance(60) ? .error : .pending
            command.details.call = random.chance(50) ? "call" : ""
            if command.details.contentCode == .error { command.value = payload(40) }
            if state.supportsOnceCheckpoints, random.chance(40) {
                command.details.onceCode = command.details.contentCode == .error ? .unknown : .started
            }
            return .checkpointSaved(command)
        }
    }

    mutating func modelCall(under holder: StepHolder, request: String) -> Command.OneOf_Body {
        var caller = ModelCaller()
        caller.leaseSha256 = holder.leaseSha256
        caller.callID = "call \(random.below(3))"
        caller.branch = "branch \(random.below(2))"
        if random.chance(50) {
            var command = ModelResponseTaken()
            command.holder = holder
            command.request = request
            command.caller = caller
            command.acceptsOtherBranch = random.chance(50)
            return .modelResponseTaken(command)
        }
        var command = ModelResponseSaved()
        command.checkpoint.holder = holder
        command.checkpoint.name = request
        command.checkpoint.value = payload(40)
        command.checkpoint.details.modelCaller = caller
        command.supersedes = "\(request)#\(random.below(3))"
        return .modelResponseSaved(command)
    }

    private func lease(_ number: Int) -> Data { Data(repeating: UInt8(number), count: 32) }
}
