import FoundationEssentials
import SwiftProtobuf

extension ClusterState {
    /// The offset of the next entry of a task's stream.
    public func streamEnd(of key: TaskKey) -> UInt64 { tables.streams[StreamKey(key, .head)]?.chunk.endOffset ?? 0 }

    /// The chunks that end after an offset, up to the one that takes them past `bytes`.
    /// - Parameter reach: with `disk`, it blocks on the disk if the chunks are folded.
    public func streamChunks(
        of key: TaskKey, from offset: UInt64, bytes: Int, within reach: PayloadReach = .disk
    ) throws(PayloadError) -> [StreamChunk] {
        guard let head = tables.streams[StreamKey(key, .head)]?.chunk, offset < head.endOffset else { return [] }
        guard offset < head.firstOffset else { return [head] }
        if isFolded(key) {
            guard reach == .disk else { throw .notResident }
            return try withHistory(of: key).streamChunks(of: key, from: offset, bytes: bytes)
        }
        var chunks: [StreamChunk] = []
        var bytesLeft = bytes
        for (place, row) in streamRows(from: StreamKey(key, .chunk, number: offset + 1)) {
            guard !place.isPart, bytesLeft > 0 else { break }
            chunks.append(try inlined(row.record, within: reach).chunk)
            bytesLeft -= row.byteCount + Int(row.record.foldedLines.sliceLength)
        }
        return chunks
    }

    /// `streamChunks` for a caller that must not block.
    public func loadStreamChunks(of key: TaskKey, from offset: UInt64, bytes: Int) async throws(PayloadError)
        -> [StreamChunk]
    {
        if let chunks = try? streamChunks(of: key, from: offset, bytes: bytes, within: .memory) { return chunks }
        return try await onPayloadThread(forObserver: true) { state throws(PayloadError) in
            try state.streamChunks(of: key, from: offset, bytes: bytes)
        }
    }

    private func inlined(_ row: StreamRecord, within reach: PayloadReach) throws(PayloadError) -> StreamRecord {
        guard row.hasFoldedLines else { return row }
        var whole = row
        whole.chunk.lines = Data(try content(of: row.foldedLines, within: reach))
        whole.clearFoldedLines()
        return whole
    }

    public func streamPart(_ name: String, ofStep step: UInt32, of key: TaskKey) -> StreamPart? {
        var place = StreamKey(key, .openPart, number: UInt64(step), name: Array(name.utf8))
        if let row = tables.streams[place] { return row.part }
        place.kind = .keptPart
        return tables.streams[place]?.part
    }

    /// The parts of a step that have ended with a note. Only a write or a claim changes their order.
    public func streamNotes(ofStep step: UInt32, of key: TaskKey, in range: Range<Int>) -> [(
        part: String, note: String
    )] {
        var notes: [(part: String, note: String)] = []
        var count = 0
        for kind in [StreamKey.Kind.openPart, .keptPart] {
            for (place, row) in streamRows(from: StreamKey(key, kind, number: UInt64(step))) {
                guard place.kind == kind, place.number == UInt64(step), count < range.upperBound else { break }
                let note = row.record.part.note
                guard !note.isEmpty else { continue }
                if count >= range.lowerBound { notes.append((String(decoding: place.name, as: UTF8.self), note)) }
                count += 1
            }
        }
        return notes
    }

    /// The checkpoints in which a task has emitted. Nil if it has also emitted outside of checkpoints.
    public func emittingCheckpoints(of key: TaskKey) -> Set<String>? {
        var names: Set<String> = []
        for (place, row) in streamRows(from: StreamKey(key, .chunk)) where place.isPart {
            let part = row.record.part
            guard part.note.isEmpty, !part.checkpoints.isEmpty else { return nil }
            names.formUnion(part.checkpoints)
        }
        return names
    }

    /// The rest of one task's rows.
    func streamRows(from start: StreamKey) -> some Sequence<(key: StreamKey, value: Row<StreamRecord>)> {
        tables.streams.rows.from(start).lazy.prefix { $0.key.task == start.task }
    }

    /// One part for each row.
    func streamResumeRows(of key: TaskKey) throws(PayloadError) -> [ResumePart] {
        var parts: [ResumePart] = []
        for (place, row) in streamRows(from: StreamKey(key, .chunk)) {
            parts.append(ResumePart(try inlined(row.record, within: .disk), at: place))
        }
        return parts
    }

    /// Whether every row belongs to a task whose record counts it.
    var areStreamsConsistent: Bool {
        var summaries = OrderedMap<TaskKey, StreamSummary>()
        for (place, row) in tables.streams.rows {
            var summary = summaries[place.task] ?? StreamSummary()
            summary.count(row.record, at: place)
            summaries.updateValue(summary, forKey: place.task)
        }
        return summaries.allSatisfy { tables.tasks[$0.key]?.stream == $0.value }
    }
}

extension ResumePart {
    init(_ row: StreamRecord, at place: StreamKey) {
        var suffix: [UInt8] = []
        place.appendSuffix(to: &suffix)
        var stored = ResumeStreamRow()
        stored.key = Data(suffix)
        stored.record = row
        self.init()
        streamRows = [stored]
    }
}
