public import ClusterState
import FoundationEssentials
import JSON
import SwiftProtobuf
public import Telemetry
import TextEncoding

/// The entries of a task's journal that the replicated state has. Their values are read only on demand.
public struct StateJournal: Sendable {
    public struct Row: Sendable {
        public let kind: JournalEntry.Kind
        public let position: JournalEntry.Position
        public let endedAt: WallTime?
        fileprivate let step: UInt32
        fileprivate let name: String
        fileprivate let record: CheckpointRecord
    }

    /// In no particular order.
    public private(set) var rows: [Row] = []
    private let plan: [PlanStep]
    private let policy: JournalPolicy

    public init(_ task: TaskView, in state: ClusterState, policy: JournalPolicy) {
        plan = task.spec.steps
        self.policy = policy
        for step in 0..<UInt32(task.record.checkpoints == 0 ? 0 : plan.count) {
            for checkpoint in state.checkpoints(of: task.key, step: step, after: "") {
                let details = checkpoint.record.details
                // A name that is only kept for the next attempt.
                if details.contentCode == .pending, details.startedWall == 0 { continue }
                let position = Self.position(of: checkpoint, step: step, taskStart: task.record.startedWall)
                let end = details.endedWall == 0 ? position.startedAt : WallTime(stored: details.endedWall)
                let record = checkpoint.record
                let isWaiting = record.hasWait && details.contentCode == .pending && !task.status.isTerminal
                rows.append(
                    Row(
                        kind: record.hasWait ? .wait : record.hasChild ? .child : .checkpoint, position: position,
                        endedAt: isWaiting ? nil : end, step: step, name: checkpoint.name, record: record))
                if record.hasMessage { rows.append(Self.row(ofMessageIn: record, step: step)) }
            }
        }
        rows += state.mailbox(of: task.key).map { Self.row(ofMessageIn: $0.record, step: 0) }
        rows += (state.notes(of: task.key) + state.openNotes(of: task)).compactMap(Self.row)
        if task.record.hasStream { rows.append(Self.streamRow(of: task, in: state)) }
    }

    public static func position(ofAttempt attempt: UInt32, step: UInt32, claimedWall: UInt64) -> JournalEntry.Position {
        JournalEntry.Position(WallTime(stored: claimedWall), id: "attempt.\(step).\(attempt)")
    }

    /// - Parameter taskStart: the time of a checkpoint from before `ClusterState.journalSince`, which has none of its own.
    private static func position(of checkpoint: CheckpointView, step: UInt32, taskStart: UInt64)
        -> JournalEntry.Position
    {
        guard checkpoint.record.sequence == 0 else { return position(of: checkpoint.record, step: step) }
        let id = "checkpoint.\(step).0.\(Hexadecimal.text(checkpoint.name.utf8))"
        return JournalEntry.Position(WallTime(stored: taskStart), id: id)
    }

    /// The position of a checkpoint.
    public static func position(of record: CheckpointRecord, step: UInt32) -> JournalEntry.Position {
        JournalEntry.Position(start(of: record), id: "checkpoint.\(step).\(Hexadecimal.text(record.sequence))")
    }

    /// One entry for each run, which counts the items and markers of its stream.
    private static func streamRow(of task: TaskView, in state: ClusterState) -> Row {
        var record = CheckpointRecord()
        record.note.count = UInt32(clamping: state.streamEnd(of: task.key))
        let start = WallTime(stored: task.record.startedWall)
        return Row(
            kind: .stream, position: JournalEntry.Position(start, id: "stream.\(task.record.runAttempt)"),
            endedAt: task.status.isTerminal ? WallTime(stored: task.record.completedWall) : nil, step: 0, name: "",
            record: record)
    }

    private static func start(of record: CheckpointRecord) -> WallTime {
        WallTime(stored: record.details.startedWall == 0 ? record.details.endedWall : record.details.startedWall)
    }

    private static func row(of record: CheckpointRecord) -> Row? {
        let step = record.note.step
        let kind: JournalEntry.Kind
        var position: JournalEntry.Position?
        switch record.note.code {
        case .attemptCompleted, .attemptFailed, .attemptWaiting, .attemptReleased, .attemptLost, .attemptInterrupted:
            kind = .attempt
            position = Self.position(ofAttempt: record.attempt, step: step, claimedWall: record.details.startedWall)
        case .approved, .rejected, .undecided:
            kind = .approval
            // One attempt can have many approval waits. The ID of each request ends with a number of its own.
            let number = String(record.note.name.reversed().prefix { $0.isNumber }.reversed())
            let suffix = record.note.isOfApprovalWait ? ".\(number)" : ""
            position = JournalEntry.Position(start(of: record), id: "approval.\(step).\(record.attempt)\(suffix)")
        case .messageDropped: return Self.row(ofMessageIn: record, step: 0)
        case .retriedError:
            kind = .checkpoint
            position = Self.position(of: record, step: step)
        case .resumed: kind = .resume
        case .moved: kind = .move
        case .gap: kind = .gap
        case .unspecified, .UNRECOGNIZED: return nil
        }
        return Row(
            kind: kind,
            position: position ?? JournalEntry.Position(start(of: record), id: "\(kind.rawValue).\(record.sequence)"),
            endedAt: record.details.endedWall == 0 ? nil : WallTime(stored: record.details.endedWall), step: step,
            name: record.note.name, record: record)
    }

    /// The sequence of the message whose entry has this ID.
    public static func sequence(ofMessage id: String) -> UInt64? {
        let prefix = "message."
        return id.hasPrefix(prefix) ? UInt64(id.dropFirst(prefix.count), radix: 16) : nil
    }

    /// It has the same position in the mailbox and in the wait that has received it.
    private static func row(ofMessageIn record: CheckpointRecord, step: UInt32) -> Row {
        let message = record.message
        let position = JournalEntry.Position(
            WallTime(stored: message.sentWall), id: "message.\(Hexadecimal.text(message.sequence))")
        let end = WallTime(stored: max(message.sentWall, record.details.endedWall))
        return Row(kind: .message, position: position, endedAt: end, step: step, name: message.topic, record: record)
    }

    /// Blocks on the disk: see `ClusterState.reading`.
    public func entry(_ row: Row, in state: ClusterState) throws(PayloadError) -> JournalEntry {
        let note = row.record.note
        switch row.kind {
        case .attempt:
            return entry(row, name: plan[Int(row.step)].agent) { json in
                json.field("worker", note.actor)
                json.field("version", note.version.isEmpty ? nil : note.version)
                json.field("node", raw: nil)
                json.field("error", note.message.isEmpty ? nil : note.message)
            }
        case .checkpoint: return try checkpoint(row, in: state)
        case .approval:
            var entry = entry(row, name: row.name) { json in
                json.field("subject", note.subject.isEmpty ? nil : note.subject)
                json.field("decided_by", note.actor.isEmpty ? nil : note.actor)
                json.field("reason", note.message.isEmpty ? nil : policy.redact(note.message))
            }
            if let details = try value(of: row, in: state) {
                entry.setContent { $0.field("details", raw: policy.redacted(json: details)) }
            }
            return entry
        case .wait:
            let wait = row.record.wait
            return entry(row, name: row.name) { json in
                json.field("topics", strings: wait.topics)
                json.field("children", wait.childCount)
                if wait.hasApproval { json.field("approval", wait.approval.name) }
                json.field("until", wait.dueWall == 0 ? nil : WallTime(stored: wait.dueWall).rfc3339)
            }
        case .child:
            return entry(row, name: row.name) { json in
                json.field("task_id", row.record.child.taskID)
                json.field("detached", row.record.child.isDetached)
            }
        case .message:
            var entry = entry(row, name: row.name) { json in
                json.field("sent_by", row.record.message.sentBy)
                if note.code == .messageDropped { json.field("dropped_by", note.actor) }
            }
            if let envelope = try value(of: row, in: state), let sent = RawJSON.member("value", of: envelope) {
                entry.content = policy.content(ofValue: Array(sent))
            }
            if !row.record.hasWait { entry.step = nil }
            return entry
        case .stream:
            let summary = JournalEntry.Summary(status: row.endedAt == nil ? "running" : "completed")
            return JournalEntry(.stream, at: row.position, until: row.endedAt, step: nil, summary) {
                $0.field("count", note.count)
            }
        case .move:
            return entry(row, name: plan[Int(row.step)].agent) { json in
                json.field("from_version", note.fromVersion.isEmpty ? nil : note.fromVersion)
                json.field("version", note.version)
                json.field("forced", note.isForced)
                json.field("moved_by", note.actor)
            }
        case .resume:
            var entry = entry(row, name: row.name) { json in
                json.field("resumed_by", note.actor)
                json.field("version", note.version.isEmpty ? nil : note.version)
                json.field("discarded", note.count)
                if let outcome = note.settlementCode.name { json.field("settled", outcome) }
            }
            if row.name.isEmpty { entry.step = nil }
            return entry
        case .gap, .log, .modelCall, .toolCall, .supplement, .promptMessage:
            let reason = "checkpoints and attempts were removed from the replicated state before PostgreSQL had them"
            return .gap(at: row.position, count: Int(note.count), reason: reason)
        }
    }

    private func checkpoint(_ row: Row, in state: ClusterState) throws(PayloadError) -> JournalEntry {
        var entry = try outcome(ofCheckpoint: row, in: state)
        if row.record.details.hasDirectory {
            entry.addContent {
                $0.field("changed_files", strings: row.record.details.directory.changed.map(policy.redact))
            }
        }
        return entry
    }

    private func outcome(ofCheckpoint row: Row, in state: ClusterState) throws(PayloadError) -> JournalEntry {
        let details = row.record.details
        var entry = entry(row, name: row.name) { json in
            if details.hasDirectory { json.field("changed_file_count", details.directory.changedCount) }
            switch details.contentCode {
            case .value: json.field("value_bytes", max(row.record.value.length, details.file.length))
            case .error: json.field("replayed", !row.record.hasNote)
            case .pending, .UNRECOGNIZED: break
            }
        }
        // The checkpoints of the model loop hold responses, which only `recordsPrompts` may show.
        guard !plan[Int(row.step)].queue.isEmpty, let value = try value(of: row, in: state) else { return entry }
        if details.contentCode == .error {
            let error = JSONValue.read(value)
            let parts = ["type", "message"].compactMap { error?[$0]?.stringValue }.filter { !$0.isEmpty }
            entry.setContent { json in
                json.field("error", policy.redact(parts.joined(separator: ": ")))
                guard details.onceCode == .unknown, let arguments = error?["arguments"] else { return }
                json.field("arguments", raw: policy.redacted(json: arguments.written()))
            }
        } else {
            entry.content = policy.content(ofValue: value)
        }
        return entry
    }

    private func value(of row: Row, in state: ClusterState) throws(PayloadError) -> [UInt8]? {
        try StoredTask.content(row.record.value, of: state, within: .disk)
    }

    private func entry(_ row: Row, name: String, more: (inout JSONWriter) -> Void) -> JournalEntry {
        let summary = JournalEntry.Summary(
            attempt: row.record.attempt == 0 ? nil : row.record.attempt, name: name.isEmpty ? nil : name,
            status: Self.status(of: row))
        return JournalEntry(row.kind, at: row.position, until: row.endedAt, step: row.step, summary, more: more)
    }

    private static func status(of row: Row) -> String? {
        switch row.record.note.code {
        case .attemptCompleted: "completed"
        case .attemptFailed: "failed"
        case .retriedError: row.record.details.onceCode == .unknown ? "unknown" : "failed"
        case .attemptWaiting: "waiting"
        case .attemptReleased: "released"
        case .attemptLost: "lost"
        case .attemptInterrupted: row.endedAt == nil ? "running" : "interrupted"
        case .approved: "approved"
        case .rejected: "rejected"
        case .undecided: row.endedAt == nil ? "awaited" : "interrupted"
        case .messageDropped: "dropped"
        case .resumed, .moved, .gap, .UNRECOGNIZED: nil
        case .unspecified where row.kind == .message: row.record.hasWait ? "received" : "unread"
        case .unspecified where row.kind == .wait:
            switch row.record.wait.outcomeCode {
            case .message: "message"
            case .children: "children"
            case .approval: "decided"
            case .timeout: "timeout"
            case .cancelled: "cancelled"
            case .undecided, .UNRECOGNIZED: row.endedAt == nil ? "waiting" : "interrupted"
            }
        case .unspecified:
            switch row.record.details.contentCode {
            case .value: row.record.details.onceCode == .settled ? "settled" : "completed"
            case .error: row.record.details.onceCode == .unknown ? "unknown" : "failed"
            case .pending, .UNRECOGNIZED: "started"
            }
        }
    }
}
