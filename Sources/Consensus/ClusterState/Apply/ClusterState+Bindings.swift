import SwiftProtobuf

/// Binds a step to a version and to its agent's prompt and model (`design/state.md` 42).
extension ClusterState {
    /// Called before each attempt changes the step's row or job. The caller writes the record.
    func bindAtStart(_ step: UInt32, to version: String, _ key: TaskKey, _ record: inout TaskRecord, _ spec: TaskSpec) {
        guard supportsWorkerVersions, record.binding(ofStep: step)?.hasInstructionsRevision != true else { return }
        let plan = spec.steps[Int(step)]
        let agent = agent(tenant: key.tenant, id: plan.agent)
        guard agent != nil || !plan.queue.isEmpty, !adoptStep(step, key, &record, spec) else { return }
        let place = record.bind(step, to: record.binding(ofStep: step)?.version ?? version, spec)
        record.bindings[place].instructionsRevision = agent?.record.instructionsRevision ?? 0
        record.bindings[place].recordDays = agent?.record.spec.recordDays ?? 0
    }

    /// The steps keep their versions unless the resume names one, and take the current instructions when they start.
    func bindAtResume(to version: String, _ key: TaskKey, _ record: inout TaskRecord) {
        let spec = spec(of: key)
        for step in spec.steps.indices { adoptStep(UInt32(step), key, &record, spec) }
        for place in record.bindings.indices { record.bindings[place].clearInstructionsRevision() }
        guard !version.isEmpty else { return }
        for step in activeWorkerSteps(key, record, spec) { record.bind(step, to: version, spec) }
    }

    /// Binds a step that started before `workerVersionsSince` to no version, and to the instructions of that time.
    /// - Returns: whether it was such a step.
    @discardableResult
    func adoptStep(_ step: UInt32, _ key: TaskKey, _ record: inout TaskRecord, _ spec: TaskSpec) -> Bool {
        let plan = spec.steps[Int(step)]
        guard record.binding(ofStep: step) == nil,
            !plan.queue.isEmpty || agent(tenant: key.tenant, id: plan.agent) != nil,
            let row = currentStep(step, of: key, record)?.step, row.hasStarted, !row.status.isSettled
        else { return false }
        let place = record.bind(step, to: "", spec)
        record.bindings[place].instructionsRevision = 0
        return true
    }

    mutating func apply(_ command: TaskMoved) -> Outcome {
        guard let key = TaskKey(tenant: entry.tenant, id: command.taskID) else { return .rejected(.unknownTask) }
        guard var record = tables.tasks[key] else { return .rejected(absence(of: key)) }
        let spec = spec(of: key)
        if let rejection = rejection(of: command, key, record, spec) { return .rejected(rejection) }
        for step in command.steps {
            adoptStep(step, key, &record, spec)
            var row = CheckpointRecord()
            row.note.code = .moved
            row.note.step = step
            row.note.actor = command.requestedBy
            row.note.fromVersion = record.binding(ofStep: step)?.version ?? ""
            row.note.version = command.version
            row.note.isForced = command.isForced
            note(row, key, &record)
            record.bind(step, to: command.version, spec)
        }
        touch(&record)
        putTask(record, at: key)
        return .task(key, currentRevision)
    }

    private func rejection(of move: TaskMoved, _ key: TaskKey, _ record: TaskRecord, _ spec: TaskSpec) -> Rejection? {
        guard WorkerVersion.isValid(move.version) else { return .invalid(field: "version") }
        guard move.requestedBy.utf8.count <= limits.principalBytes else { return .invalid(field: "requested_by") }
        guard !record.status.isTerminal else { return .wrongState(record.status) }
        guard !move.steps.isEmpty, move.steps.count <= spec.steps.count, move.steps.allSatisfy(spec.isWorkerStep) else {
            return .unknownStep
        }
        let isUnchanged = record.lastSequence == move.observedSequence && record.runAttempt == move.observedRunAttempt
        let areIdle = move.steps.allSatisfy { step in
            record.job(ofStep: step)?.hasLease != true
                && currentStep(step, of: key, record)?.step.status.isSettled != true
        }
        return areIdle && !record.hasRestore && (move.isForced || isUnchanged) ? nil : .stale
    }

    // MARK: Instructions

    /// Stores the prompt and the model that an agent is about to lose, once for all the steps that started with them.
    mutating func retainInstructions(of agent: AgentRecord, id: String) {
        let key = BytesKey(instructionsOf: id, tenant: entry.tenant, revision: agent.instructionsRevision)
        if areInstructionsNeeded(key) { tables.instructions.put(agent.spec.instructions, at: key, &entry.changes) }
    }

    /// - Parameter old: a record that the indexes no longer count.
    mutating func releaseInstructions(of old: TaskRecord, at key: TaskKey) {
        guard !tables.instructions.isEmpty else { return }
        for binding in old.bindings {
            guard let used = binding.instructionsKey(tenant: key.tenant), !areInstructionsNeeded(used) else { continue }
            tables.instructions.remove(used, &entry.changes)
        }
    }

    mutating func removeUnusedInstructions() {
        for (key, _) in tables.instructions.rows where !areInstructionsNeeded(key) {
            tables.instructions.remove(key, &entry.changes)
        }
    }

    /// The review after an upgrade may still find steps that need them.
    private func areInstructionsNeeded(_ key: BytesKey) -> Bool {
        indexes.bindings.instructionUses.contains(key) || isReviewing
    }
}

extension TaskRecord {
    public func binding(ofStep step: UInt32) -> StepBinding? { bindings.first { $0.step == step } }

    /// Sets the version of a step and of its job, and returns the position of its binding.
    @discardableResult
    mutating func bind(_ step: UInt32, to version: String, _ spec: TaskSpec) -> Int {
        if let job = jobs.firstIndex(where: { $0.step == step }) {
            jobs[job].kindCode = .bound
            jobs[job].version = version
        }
        guard let place = bindings.firstIndex(where: { $0.step == step }) else {
            bindings.append(StepBinding(step, of: spec, version: version))
            return bindings.count - 1
        }
        bindings[place].version = version
        return place
    }
}

extension JobRecord {
    /// The steps of a child in this job's queue start on its version.
    func bindings(forChild spec: TaskSpec) -> [StepBinding] {
        guard !version.isEmpty else { return [] }
        return spec.steps.indices.filter { Bytes.equal(spec.steps[$0].queue, queue) }
            .map { StepBinding(UInt32($0), of: spec, version: version) }
    }
}

extension StepBinding {
    fileprivate init(_ step: UInt32, of spec: TaskSpec, version: String) {
        self.init()
        self.step = step
        self.version = version
        agent = spec.steps[Int(step)].agent
        queue = spec.steps[Int(step)].queue
    }
}

extension StepRecord {
    /// False for a worker's step that was skipped or rejected before its first claim.
    public var hasStarted: Bool { claims > 0 || nodeID != 0 || status == .running }
}

extension TaskSpec {
    func isWorkerStep(_ step: UInt32) -> Bool { step < steps.count && !steps[Int(step)].queue.isEmpty }
}

extension AgentSpec {
    public var instructions: Instructions {
        var instructions = Instructions()
        instructions.prompt = prompt
        instructions.model = model
        instructions.isPromptDefault = isPromptDefault
        instructions.isModelDefault = isModelDefault
        return instructions
    }

    func hasInstructions(of other: AgentSpec) -> Bool { CanonicalEncoder.isSame(instructions, other.instructions) }
}

extension Instructions {
    /// The names of the values that replace those in a worker's code.
    public var overrides: [String] {
        (prompt.isEmpty || isPromptDefault ? [] : ["prompt"]) + (model.isEmpty || isModelDefault ? [] : ["model"])
    }
}
