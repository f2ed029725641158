import FoundationEssentials
import Raft
import SwiftProtobuf

/// Appends to the streams of tasks, and discards what an interrupted attempt has left unfinished (`docs/streams.md`).
extension ClusterState {
    mutating func apply(_ command: StreamsWritten) -> Outcome {
        guard command.writes.count <= StreamLimits.writesPerCommand, command.writes.allSatisfy({ isBounded($0) }) else {
            return .rejected(.invalid(field: "writes"))
        }
        var added = 0
        for write in command.writes {
            guard case .valid(let key, var record, _) = claim(write.holder) else { continue }
            let before = record.stream
            added += perform(write, key, &record)
            if record.stream != before { putTask(record, at: key) }
        }
        return .done(count: UInt64(added))
    }

    private func isBounded(_ write: StreamWrite) -> Bool {
        (1...StreamLimits.partNameBytes).contains(write.part.utf8.count)
            && write.values.count <= StreamLimits.writeBytes && write.context.count <= StreamLimits.contextBytes
            && write.note.utf8.count <= StreamLimits.noteBytes
            && write.checkpoints.count <= StreamLimits.checkpointsPerPart
            && write.checkpoints.allSatisfy { $0.utf8.count <= limits.checkpointNameBytes }
    }

    /// Returns the number of items that it has added.
    private mutating func perform(_ write: StreamWrite, _ key: TaskKey, _ record: inout TaskRecord) -> Int {
        let known = streamPart(write.part, ofStep: write.holder.step, of: key)
        guard known != nil || record.stream.parts < StreamLimits.partsPerTask else { return 0 }
        var part = known ?? StreamPart()
        guard !part.isEnded, write.version >= part.version,
            write.index <= (write.version == part.version ? part.count : 0)
        else { return 0 }
        let place = StreamKey(key, .openPart, number: UInt64(write.holder.step), name: Array(write.part.utf8))
        if write.version > part.version {
            appendMarker(discarding: part, at: place, &record)
            part = StreamPart()
            part.version = write.version
        }
        let values = [UInt8](write.values).split(separator: UInt8(ascii: "\n"))
            .dropFirst(Int(clamping: part.count - write.index))
        if !values.isEmpty {
            if part.count == 0 { part.id = streamEnd(of: key) }
            appendEntries(values, to: part, at: place, &record)
            part.count &+= UInt64(values.count)
            part.context = write.context
        }
        if write.ends {
            part.isEnded = true
            part.checkpoints = write.checkpoints
            part.note = write.note
            part.context = Data()
        }
        putStreamRow(.with { $0.part = part }, at: place, of: &record)
        return values.count
    }

    private mutating func appendMarker(discarding part: StreamPart, at place: StreamKey, _ record: inout TaskRecord) {
        if part.count > 0 { appendEntries([[]], to: part, at: place, &record) }
    }

    private mutating func appendEntries(
        _ values: ArraySlice<ArraySlice<UInt8>>, to part: StreamPart, at place: StreamKey, _ record: inout TaskRecord
    ) {
        let key = place.task
        var head = tables.streams[StreamKey(key, .head)] ?? StreamRecord()
        var rest = values
        while !rest.isEmpty {
            // Each line adds to its value, so a chunk of very many small values would not fit in a `ResumePart`.
            let some = rest.prefix(StreamLimits.chunkBytes)
            rest = rest.dropFirst(some.count)
            head.chunk.append(some, part: part.id, step: place.number)
            guard head.chunk.lines.count >= StreamLimits.chunkBytes else { continue }
            let isTight = !foldsHistories && indexes.pinnedBytes > settings.admissionLimitBytes
            trimStream(
                of: key, &record, to: isTight ? StreamLimits.bytesPerTaskUnderPressure : StreamLimits.bytesPerTask)
            putStreamRow(head, at: StreamKey(key, .chunk, number: head.chunk.endOffset), of: &record)
            head.chunk.lines = Data()
            head.chunk.count = 0
        }
        putStreamRow(head, at: StreamKey(key, .head), of: &record)
        entry.changedStreams.append(key)
    }

    // MARK: Attempts

    /// Before a worker runs a step again, discards each part that has not ended or that lacks one of its checkpoints.
    /// - Parameter kind: `keptPart` after a resume has discarded checkpoints.
    mutating func reviewStreamParts(
        _ kind: StreamKey.Kind, ofStep step: UInt32, _ key: TaskKey, _ record: inout TaskRecord
    ) {
        guard record.stream.parts > 0 else { return }
        for (place, row) in streamRows(from: StreamKey(key, kind, number: UInt64(step))) {
            guard place.kind == kind, place.number == UInt64(step) else { break }
            let part = row.record.part
            let contents = part.checkpoints.map { checkpoint($0, of: key, step: step)?.details.contentCode }
            if !part.isEnded || !contents.allSatisfy({ $0 == .value || $0 == .error }) {
                appendMarker(discarding: part, at: place, &record)
                removeStreamRow(place, of: &record)
            } else if kind == .openPart, !contents.contains(.error) {
                // A part stays under review while it depends on an error, which a failure can still remove.
                var kept = place
                kept.kind = .keptPart
                removeStreamRow(place, of: &record)
                putStreamRow(row.record, at: kept, of: &record)
            }
        }
    }

    // MARK: Rows

    /// Drops the oldest chunks. A reader that needs them gets a reset.
    mutating func trimStream(of key: TaskKey, _ record: inout TaskRecord, to bytes: UInt64) {
        guard record.stream.chunkBytes > bytes else { return }
        for row in streamRows(from: StreamKey(key, .chunk)) {
            guard record.stream.chunkBytes > bytes else { break }
            removeStreamRow(row.key, of: &record)
        }
    }

    mutating func removeStream(of key: TaskKey, _ record: inout TaskRecord) {
        guard record.hasStream else { return }
        for row in streamRows(from: StreamKey(key, .chunk)) { removeStreamRow(row.key, of: &record) }
        record.clearStream()
    }

    mutating func restoreStream(_ rows: [ResumeStreamRow], of key: TaskKey, _ record: inout TaskRecord) {
        for row in rows {
            guard let place = StreamKey(key, suffix: ArraySlice(row.key)) else { continue }
            putStreamRow(row.record, at: place, of: &record)
        }
    }

    mutating func putStreamRow(_ row: StreamRecord, at place: StreamKey, of record: inout TaskRecord) {
        let old = tables.streams[place]
        tables.streams.put(row, at: place, &entry.changes)
        if let old {
            guard place.kind == .chunk || place.charge(for: old) != place.charge(for: row) else { return }
            uncount(old, at: place, of: &record)
        }
        record.stream.count(row, at: place)
        record.storedBytes += place.charge(for: row) - row.foldedLines.foldedBytes
        record.foldedBytes += row.foldedLines.foldedBytes
        indexes.payloadsChanged(from: [], to: row.payloadParts)
    }

    mutating func removeStreamRow(_ place: StreamKey, of record: inout TaskRecord) {
        guard let old = tables.streams.remove(place, &entry.changes)?.record else { return }
        uncount(old, at: place, of: &record)
    }

    private mutating func uncount(_ row: StreamRecord, at place: StreamKey, of record: inout TaskRecord) {
        record.stream.uncount(row, at: place)
        record.storedBytes -= place.charge(for: row) - row.foldedLines.foldedBytes
        record.foldedBytes -= row.foldedLines.foldedBytes
        indexes.payloadsChanged(from: row.payloadParts, to: [])
    }
}
