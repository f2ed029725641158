import SwiftProtobuf

/// The unfinished steps of one version in a queue.
public struct VersionCounts: Equatable, Sendable {
    public var running: Int
    /// They need a worker now.
    public var queued: Int
    /// They are suspended, delayed or held, or await an approval.
    public var waiting: Int

    public init(running: Int = 0, queued: Int = 0, waiting: Int = 0) {
        self.running = running
        self.queued = queued
        self.waiting = waiting
    }
}

extension ClusterState {
    /// By version. The empty version has the steps that any worker may run. Reads no task.
    public func versionCounts(tenant: String, queue: String) -> [String: VersionCounts] {
        let key = BytesKey([tenant.utf8, queue.utf8])
        var counts: [String: VersionCounts] = [:]
        for (group, steps) in indexes.bindings.openSteps.from(.init(queue: key, version: [])) {
            guard group.queue == key else { break }
            counts[String(decoding: group.version, as: UTF8.self)] = VersionCounts(waiting: steps)
        }
        func count(_ jobs: OrderedMap<JobClass, Int>, as field: WritableKeyPath<VersionCounts, Int>) {
            for (jobClass, steps) in jobs.from(JobClass(firstOf: key)) {
                guard jobClass.queue == key else { break }
                let version = requiredVersion(of: jobClass)
                var sums = counts[version] ?? VersionCounts()
                sums[keyPath: field] += steps
                // Until the review after an upgrade has ended, some of these jobs have no binding.
                if jobClass.kind == .bound { sums.waiting = max(0, sums.waiting - steps) }
                counts[version] = sums
            }
        }
        count(indexes.jobs.runningCounts, as: \.running)
        count(indexes.jobs.waitingCounts, as: \.queued)
        count(indexes.jobs.foldedCounts, as: \.queued)
        return counts
    }

    /// The version that a worker needs to claim the job now; empty for any.
    public func requiredVersion(of job: JobRecord, tenant: String) -> String {
        requiredVersion(of: JobClass(job, tenant: tenant))
    }

    func requiredVersion(of jobClass: JobClass) -> String {
        switch jobClass.kind {
        case .bound, .dryReplay, .backtest, .UNRECOGNIZED: return String(decoding: jobClass.version, as: UTF8.self)
        case .new, .canary:
            guard let deployment = tables.queues[jobClass.queue]?.deployment else { return "" }
            return jobClass.kind == .canary && !deployment.canary.isEmpty ? deployment.canary : deployment.current
        }
    }

    /// The prompt and the model with which a step has started, or would start now. Nil without a custom agent.
    public func instructions(ofStep step: UInt32, of task: TaskView) -> Instructions? {
        let key = task.record.binding(ofStep: step)?.instructionsKey(tenant: task.key.tenant)
        return key.flatMap { tables.instructions[$0] }
            ?? agent(tenant: task.key.tenant, id: task.spec.steps[Int(step)].agent)?.record.spec.instructions
    }

    /// The worker steps that a move, a resume with a version and an export apply to: of those that can still run, the
    /// ones that have started or are pinned. If there are none, all that can still run.
    public func activeWorkerSteps(of task: TaskView) -> [UInt32] { activeWorkerSteps(task.key, task.record, task.spec) }

    func activeWorkerSteps(_ key: TaskKey, _ record: TaskRecord, _ spec: TaskSpec) -> [UInt32] {
        var open: [UInt32] = []
        var started: [UInt32] = []
        for step in 0..<UInt32(spec.steps.count) where spec.isWorkerStep(step) {
            let row = currentStep(step, of: key, record)?.step
            if let status = row?.status, record.isResumable ? status == .completed : status.isSettled { continue }
            open.append(step)
            if row?.hasStarted == true || record.binding(ofStep: step) != nil { started.append(step) }
        }
        return started.isEmpty ? open : started
    }
}

extension AgentView {
    /// The agent with the prompt and the model that a step has kept.
    public func with(_ instructions: Instructions) -> AgentView {
        var changed = record
        changed.spec.prompt = instructions.prompt
        changed.spec.model = instructions.model
        return AgentView(id: id, record: changed)
    }
}
