import SwiftProtobuf

/// Removes messages from a task that is being resumed (`design/state.md` 33).
extension ClusterState {
    /// The rows that hold these messages: in the mailbox, or in the waits of steps that have not completed.
    func rows(ofMessages sequences: [UInt64], _ key: TaskKey) -> [(key: CheckpointKey, record: CheckpointRecord)] {
        guard !sequences.isEmpty else { return [] }
        let completed = steps(of: key).filter { $0.status == .completed }.map(\.ordinal)
        var found: [(key: CheckpointKey, record: CheckpointRecord)] = []
        for row in checkpointRows(of: key, step: nil) where !row.key.isNote && !completed.contains(row.key.step) {
            let record = row.value.record
            if record.hasMessage, sequences.contains(record.message.sequence) { found.append((row.key, record)) }
        }
        return found
    }

    /// Each step goes back to its first wait that has received one of the messages, which returns them to the mailbox.
    func resumptions(beforeMessages sequences: [UInt64], _ key: TaskKey) -> [Resumption] {
        let waits = rows(ofMessages: sequences, key).filter { $0.record.hasWait }
            .sorted { $0.record.sequence < $1.record.sequence }
        var starts: [Resumption] = []
        for wait in waits where !starts.contains(where: { $0.step == wait.key.step }) {
            var start = Resumption()
            start.step = wait.key.step
            start.from = wait.key.name
            starts.append(start)
        }
        return starts
    }

    /// Moves messages from the mailbox to the history. The caller writes the record.
    mutating func drop(messages sequences: [UInt64], by user: String, _ key: TaskKey, _ record: inout TaskRecord) {
        for message in rows(ofMessages: sequences, key) where !message.record.hasWait {
            var row = message.record
            row.note.code = .messageDropped
            row.note.actor = user
            if row.value.length > limits.noteValueBytes { row.clearValue() }
            note(row, key, &record)
            removeCheckpoint(message.key, of: &record)
        }
    }
}
