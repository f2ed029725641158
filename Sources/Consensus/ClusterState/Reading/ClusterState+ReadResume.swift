import FoundationEssentials
import SwiftProtobuf

extension ClusterState {
    /// A part ends before the row that would take it past this.
    private static var resumePartBytes: Int { 512 << 10 }
    /// What a command needs besides its part.
    private static var resumeCommandBytes: Int { 1_024 }

    /// The resumed tasks that wait for their checkpoints.
    public var restoringTasks: some Sequence<TaskView> { indexes.restoring.lazy.compactMap { task($0) } }
    public var restoringCount: Int { indexes.restoring.count }

    /// The encoded `ResumePart`s of a resumable or recorded task. Blocks on the disk: see `reading`.
    /// - Returns: nil if the result of a step is too large for one command.
    public func resumeParts(of task: TaskView) throws(PayloadError) -> [[UInt8]]? {
        if isFolded(task.key) { return try withHistory(of: task.key).resumeParts(of: task) }
        var head = ResumePart()
        head.head.runAttempt = task.record.runAttempt
        head.head.lastSequence = task.record.lastSequence
        head.head.startedWall = task.record.startedWall
        head.head.approvals = task.record.approvals
        head.head.effects = task.record.effects
        head.head.pins = task.record.pins
        head.head.children = task.record.children
        let isRecord = task.record.recordDays > 0
        if isRecord { head.head.recordedSpec = try inlined(task.spec) }
        // Encoded messages can be concatenated, so each row is encoded by itself to learn its size.
        var rows = [head]
        // They come before the steps, whose rows settle them.
        for binding in task.record.bindings {
            var row = ResumeBinding()
            row.binding = binding
            if let kept = instructions(ofStep: binding.step, of: task) { row.instructions = kept }
            rows.append(.with { $0.bindings = [row] })
        }
        for step in steps(of: task.key) {
            guard let record = step.record, let attempt = step.attempt else { continue }
            var row = ResumeStep()
            row.step = step.ordinal
            row.attempt = attempt
            row.record = record
            if record.hasResult { row.record.result = try inlined(record.result) }
            rows.append(.with { $0.steps = [row] })
        }
        let unfinished = steps(of: task.key).filter { $0.status != .completed }.map(\.ordinal)
        let recorded = task.record.bindings.filter { $0.recordDays > 0 }.map(\.step)
        for step in isRecord ? recorded : unfinished + [CheckpointKey.mailboxStep] {
            for checkpoint in checkpoints(of: task.key, step: step) {
                var row = ResumeCheckpoint()
                row.step = step
                row.isApproval = checkpoint.isApproval
                row.name = checkpoint.name
                row.record = checkpoint.record
                row.record.value = try inlined(checkpoint.record.value)
                rows.append(.with { $0.checkpoints = [row] })
            }
        }
        let parts = try Self.packed(rows + streamResumeRows(of: task.key))
        if isRecord { return parts }
        return parts.allSatisfy { $0.count + Self.resumeCommandBytes <= limits.commandBytes } ? parts : nil
    }

    /// A copy in which a task that only PostgreSQL has can be read like a live one. Its indexes and its hash do not
    /// include the task, so no entry may be applied to it.
    public func including(_ key: TaskKey, spec: TaskSpec, parts: [ResumePart]) -> ClusterState {
        var copy = self
        var record = TaskRecord()
        record.status = .failed
        record.isResumable = true
        for part in parts {
            var changes = ChangeLog()
            if part.hasHead {
                record.runAttempt = part.head.runAttempt
                record.approvals = part.head.approvals
            }
            for row in part.bindings {
                record.bindings.append(row.binding)
                guard row.hasInstructions, let place = row.binding.instructionsKey(tenant: key.tenant) else { continue }
                copy.tables.instructions.put(row.instructions, at: place, &changes)
            }
            for row in part.steps {
                let place = StepKey(task: key, step: row.step, attempt: row.attempt)
                copy.tables.steps.put(row.record, at: place, &changes)
            }
            for row in part.checkpoints {
                let place = CheckpointKey(key, step: row.step, isApproval: row.isApproval, name: row.name)
                copy.tables.checkpoints.put(row.record, at: place, &changes)
                record.count(row.record, at: place)
            }
            for row in part.streamRows {
                guard let place = StreamKey(key, suffix: ArraySlice(row.key)), place.isPart else { continue }
                copy.tables.streams.put(row.record, at: place, &changes)
                record.stream.count(row.record, at: place)
            }
        }
        var changes = ChangeLog()
        copy.tables.specs.put(spec, at: key, &changes)
        copy.tables.tasks.put(record, at: key, &changes)
        return copy
    }

    private static func packed(_ rows: [ResumePart]) -> [[UInt8]] {
        var parts: [[UInt8]] = []
        for row in rows {
            var encoder = CanonicalEncoder()
            encoder.append(row)
            if let size = parts.last?.count, size + encoder.bytes.count <= resumePartBytes {
                parts[parts.count - 1] += encoder.bytes
            } else {
                parts.append(encoder.bytes)
            }
        }
        return parts
    }
}

extension ResumePart {
    /// Nil if the bytes are not a part that this build knows.
    public init?(stored bytes: [UInt8]) {
        guard let part: ResumePart = CanonicalDecoder.read(bytes[...]) else { return nil }
        self = part
    }
}
