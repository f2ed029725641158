import SwiftProtobuf

/// Records what each step ran with, and when that changed for an agent.
extension ClusterState {
    private static let stateConflictsPerAgent = 8

    /// Called when a step completes or fails, while its binding still names what it started with.
    mutating func recordVariant(in step: inout StepRecord, at key: StepKey, _ record: TaskRecord, hasFailed: Bool) {
        guard supportsTrends else { return }
        if hasFailed { step.variant.hasFailed_p = true }
        guard let binding = record.binding(ofStep: key.step) else { return }
        let tenant = key.task.tenant
        let retained = binding.instructionsKey(tenant: tenant).flatMap { tables.instructions[$0] }
        let instructions = retained ?? agent(tenant: tenant, id: binding.agent)?.record.spec.instructions
        if !binding.version.isEmpty { step.variant.version = binding.version }
        if hasFailed, let writer = recordStateConflict(of: key.task, binding) { step.variant.version = writer }
        guard let instructions, !instructions.model.isEmpty || !instructions.prompt.isEmpty else { return }
        // What the code of a version brings is part of that version.
        let hasVersion = !binding.version.isEmpty
        if !(hasVersion && instructions.isModelDefault) { step.variant.model = instructions.model }
        guard !(hasVersion && instructions.isPromptDefault) else { return }
        step.variant.promptDigest = StepVariant.digest(ofPrompt: instructions.prompt)
    }

    /// Counts a failed turn that has read the state of another version. Returns that version if it is the newer one,
    /// because old code cannot be blamed for what later code has written.
    private mutating func recordStateConflict(of task: TaskKey, _ binding: StepBinding) -> String? {
        guard let writer = turn(of: task)?.conversation.stateVersion, !writer.isEmpty, !binding.version.isEmpty,
            !Bytes.equal(writer, binding.version), var record = agent(tenant: task.tenant, id: binding.agent)?.record
        else { return nil }
        let known = record.stateConflicts.firstIndex {
            Bytes.equal($0.reader, binding.version) && Bytes.equal($0.writer, writer)
        }
        var conflict = known.map { record.stateConflicts.remove(at: $0) } ?? StateConflict()
        conflict.reader = binding.version
        conflict.writer = writer
        conflict.failures = conflict.failures.addingSaturated(1)
        conflict.lastWall = entry.wallTime
        record.stateConflicts = Array(record.stateConflicts.suffix(Self.stateConflictsPerAgent - 1)) + [conflict]
        tables.agents.put(record, at: BytesKey([task.tenant.utf8, binding.agent.utf8]), &entry.changes)
        return record.isNewer(writer, than: binding.version) ? writer : nil
    }

    /// Called before the record gets its new definition.
    func recordChanges(to spec: AgentSpec, in record: inout AgentRecord) {
        guard supportsTrends else { return }
        if !Bytes.equal(spec.model, record.spec.model) {
            appendChange(.model, from: record.spec.model, to: spec.model, in: &record)
        }
        if !Bytes.equal(spec.prompt, record.spec.prompt) {
            let previous = StepVariant.digest(ofPrompt: record.spec.prompt)
            appendChange(.prompt, from: previous, to: StepVariant.digest(ofPrompt: spec.prompt), in: &record)
        }
    }

    /// The agents keep their revisions, because a deployment is not part of their definitions.
    mutating func recordDeployment(_ new: QueueDeployment, replacing old: QueueDeployment, on queue: String) {
        guard !CanonicalEncoder.isSame(new, old) else { return }
        let isCanary = !new.canary.isEmpty
        let version = isCanary ? new.canary : new.current
        let previous = Bytes.equal(version, old.current) ? old.canary : old.current
        for agent in agents(tenant: entry.tenant) where Bytes.equal(agent.record.spec.queue, queue) {
            var record = agent.record
            appendChange(
                .version, from: previous, to: version, percent: isCanary ? new.canaryPercent : 100, in: &record)
            tables.agents.put(record, at: BytesKey([entry.tenant.utf8, agent.id.utf8]), &entry.changes)
        }
    }

    private func appendChange(
        _ code: AgentChangeCode, from previous: String, to value: String, percent: UInt32 = 100,
        in record: inout AgentRecord
    ) {
        var change = AgentChange()
        change.code = code
        change.value = value
        change.previous = previous
        change.percent = percent
        change.changedWall = entry.wallTime
        record.changes = Array(record.changes.suffix(limits.changesPerAgent - 1)) + [change]
    }
}

extension AgentRecord {
    /// By the order of their first deployments. False if that is unknown.
    public func isNewer(_ version: String, than other: String) -> Bool {
        let deployed = changes.filter { $0.code == .version }.flatMap { [$0.previous, $0.value] }
        guard let place = deployed.firstIndex(where: { Bytes.equal($0, version) }) else { return false }
        return deployed[..<place].contains { Bytes.equal($0, other) }
    }
}

extension StepVariant {
    private static let digestDigits = 8

    /// The first hexadecimal digits of the prompt's SHA-256; empty for an empty prompt.
    public static func digest(ofPrompt prompt: String) -> String {
        prompt.isEmpty ? "" : String(SHA256.hash(Array(prompt.utf8)).description.prefix(digestDigits))
    }
}
