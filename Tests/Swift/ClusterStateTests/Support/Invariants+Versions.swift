@testable import ClusterState

extension Invariants {
    /// A pinned step runs only on its version, and instructions are kept exactly as long as a step has them.
    static func versionProblems(_ state: ClusterState) -> [String] {
        var problems: [String] = []
        for (key, row) in state.tables.tasks.rows {
            problems += jobProblems(row.record, key, state) + bindingProblems(row.record, key, state)
        }
        let unused = state.tables.instructions.rows.filter { !state.indexes.bindings.instructionUses.contains($0.key) }
        if !unused.isEmpty, !state.isReviewing { problems.append("instructions outlive their steps") }
        if state.indexes.timers.replayExpiries.count != state.tables.replays.count {
            problems.append("a dry replay never expires")
        }
        for replay in state.leasedReplays.map(\.record) {
            if !replay.lease.supportsDryReplay || replay.lease.version != replay.version {
                problems.append("a dry replay is with the wrong worker")
            }
            if replay.leaseID.flatMap(state.job) != nil { problems.append("the lease of a dry replay holds a step") }
        }
        return problems
    }

    private static func jobProblems(_ record: TaskRecord, _ key: TaskKey, _ state: ClusterState) -> [String] {
        var problems: [String] = []
        for job in record.jobs {
            let binding = record.binding(ofStep: job.step)
            if job.version != binding?.version ?? "" { problems.append("\(key) offers a step to another version") }
            if job.hasLease, !job.version.isEmpty, job.lease.version != job.version {
                problems.append("\(key) runs on another version")
            }
            guard state.supportsWorkerVersions, !state.isReviewing else { continue }
            var classified = job
            state.classify(&classified, key, record)
            if classified.kindCode != job.kindCode { problems.append("\(key) does not follow the deployment") }
            if job.hasLease, binding?.hasInstructionsRevision != true {
                problems.append("\(key) runs without a binding")
            }
        }
        return problems
    }

    private static func bindingProblems(_ record: TaskRecord, _ key: TaskKey, _ state: ClusterState) -> [String] {
        var problems: [String] = []
        if Set(record.bindings.map(\.step)).count != record.bindings.count {
            problems.append("\(key) binds a step twice")
        }
        for binding in record.bindings {
            if binding.isSettled != (state.currentStep(binding.step, of: key, record)?.step.status.isSettled == true) {
                problems.append("\(key) has a binding with another status than its step")
            }
            let current = state.agent(tenant: key.tenant, id: binding.agent)?.record.instructionsRevision
            if binding.instructionsRevision != 0, binding.instructionsRevision != current,
                binding.instructionsKey(tenant: key.tenant).flatMap({ state.tables.instructions[$0] }) == nil
            {
                problems.append("\(key) has lost its instructions")
            }
        }
        return problems
    }
}
