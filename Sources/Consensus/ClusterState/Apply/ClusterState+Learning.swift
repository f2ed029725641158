import FoundationEssentials
import Raft
import SwiftProtobuf

/// The examples that models learn from. They are numbered, so every node learns each once and in the same order.
extension ClusterState {
    /// Records a step that has just completed or failed.
    mutating func recordExample(
        _ step: StepRecord, ordinal: UInt32, _ key: TaskKey, _ record: TaskRecord, _ spec: TaskSpec
    ) {
        guard machineVersion >= Self.learningSince,
            var example = ExampleRecord(step, ordinal: ordinal, key, record, spec)
        else { return }
        if tracksClock {
            let now = clock
            example.arrivedWall = now.forecastTime.subtractingSaturated(now.age(of: example.arrivedWall))
            example.durationMicroseconds = now.age(of: step.startedWall)
        }
        append(example)
    }

    /// Records the steps that are still running at their task's deadline.
    mutating func recordTimeouts(of key: TaskKey, _ record: TaskRecord) {
        guard machineVersion >= Self.learningSince else { return }
        for row in stepRows(of: key) where row.value.record.status == .running {
            var step = row.value.record
            (step.status, step.failure, step.completedWall) = (.failed, Failure(.deadline), entry.wallTime)
            recordExample(step, ordinal: row.key.step, key, record, spec(of: key))
        }
    }

    mutating func recordChange(ofAgent id: String) {
        guard machineVersion >= Self.learningSince else { return }
        let example = ExampleRecord.with { ($0.kindCode, $0.tenant, $0.agent) = (.agentChanged, entry.tenant, id) }
        append(example)
    }

    mutating func append(_ example: ExampleRecord) {
        var example = example
        (example.revision, example.recordedWall) = (currentRevision.rawValue, clock.forecastTime)
        tables.examples.append(example, at: NumberKey(lastExample + 1), &entry.changes)
        guard tables.examples.count > limits.examples else { return }
        let oldest = tables.feedback.isEmpty ? nil : tables.examples.first?.value.record
        tables.examples.removeFirst(&entry.changes)
        guard let oldest, oldest.kindCode == .feedback, let key = TaskKey(tenant: oldest.tenant, id: oldest.taskID)
        else { return }
        forgetFeedback(on: key)
    }

    mutating func apply(_ command: FeedbackGiven) -> Outcome {
        guard let key = TaskKey(tenant: entry.tenant, id: command.taskID), !isDeleted(key) else {
            return .rejected(.unknownTask)
        }
        if let field = problem(with: command) { return .rejected(.invalid(field: field)) }
        if let task = tables.tasks[key], !task.status.isTerminal { return .rejected(.wrongState(task.status)) }
        var example = ExampleRecord()
        (example.kindCode, example.tenant, example.taskID) = (.feedback, key.tenant, key.id)
        (example.taskType, example.createdBy) = (command.taskType, command.createdBy)
        example.scorePpm = command.feedback.scorePpm
        guard command.feedback.name.isEmpty else { return addNamedScore(command, on: key, example: example) }
        if let earlier = self.feedback(on: key) {
            if earlier.runAttempt == command.feedback.runAttempt { example.previousPpm = earlier.scorePpm }
        } else if command.hasPreviousPpm {
            example.previousPpm = command.previousPpm
        }
        for agent in command.agents.isEmpty ? [""] : command.agents {
            example.agent = agent
            append(example)
        }
        var feedback = command.feedback
        (feedback.givenWall, feedback.example) = (entry.wallTime, lastExample)
        feedback.named = namedScores(on: key)
        tables.feedback.put(feedback, at: key, &entry.changes)
        return .done(count: 1)
    }

    private func problem(with command: FeedbackGiven) -> String? {
        if max(command.feedback.scorePpm, command.previousPpm) > 1_000_000 { return "score" }
        if command.feedback.name.utf8.count > limits.identifierBytes || !command.feedback.named.isEmpty {
            return "name"
        }
        if command.feedback.comment.utf8.count > limits.commentBytes { return "comment" }
        if max(command.feedback.givenBy.utf8.count, command.createdBy.utf8.count) > limits.principalBytes {
            return "user"
        }
        if command.taskType.utf8.count > limits.taskTypeBytes { return "task_type" }
        let areBounded = command.agents.allSatisfy { $0.utf8.count <= limits.identifierBytes }
        return areBounded && command.agents.count <= limits.stepCount ? nil : "agents"
    }

    mutating func apply(_ command: ModelCheckpoint) -> Outcome {
        guard command.through <= lastExample else { return .rejected(.invalid(field: "through")) }
        let stored = modelCheckpoint ?? ModelCheckpoint()
        guard (command.generation, command.through) > (stored.generation, stored.through) else {
            return .rejected(.stale)
        }
        var checkpoint = command
        (checkpoint.revision, checkpoint.storedWall) = (currentRevision.rawValue, entry.wallTime)
        tables.models.put(checkpoint, at: SingleKey(), &entry.changes)
        return .done(count: 1)
    }
}

extension ExampleRecord {
    /// Nil for a step whose end says nothing about its agent.
    init?(_ step: StepRecord, ordinal: UInt32, _ key: TaskKey, _ record: TaskRecord, _ spec: TaskSpec) {
        self.init()
        switch step.status {
        case .completed: kindCode = .completed
        case .failed where step.failure.reason != .rejected:
            kindCode = step.failure.reason == .deadline ? .timedOut : .failed
        case .failed, .running, .skipped, .interrupted: return nil
        }
        (tenant, taskID, taskType, createdBy) = (key.tenant, key.id, spec.taskType, spec.createdBy)
        (self.step, agent, planSteps) = (ordinal, spec.steps[Int(ordinal)].agent, UInt32(spec.steps.count))
        (descriptionBytes, priority) = (UInt32(spec.description_p.utf8.count), record.priority)
        if step.hasQualityPpm { scorePpm = step.qualityPpm }
        conditions = spec.conditions
        if !spec.hasConditions {
            conditions.inputBytes = spec.parameters.length
            conditions.provider = step.usage.provider == "builtin" ? "" : step.usage.provider
        }
        arrivedWall = spec.autoExecute && record.runAttempt == 1 ? record.createdWall : step.startedWall
        recordedWall = step.completedWall
        durationMicroseconds = max(step.completedWall, step.startedWall) - step.startedWall
        tokens = step.usage.inputTokens.addingSaturated(step.usage.outputTokens)
        costMicroUsd = step.usage.costMicroUsd
    }
}
