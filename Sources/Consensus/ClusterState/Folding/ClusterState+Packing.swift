import FoundationEssentials
import SwiftProtobuf

/// Moves the values of a task's rows into packs. The rows stay, and name a slice of a pack.
extension ClusterState {
    private struct JoinedChunk {
        var keys: [StreamKey]
        var chunk: StreamChunk
    }

    mutating func packValues(as command: TaskFold, _ key: TaskKey, _ record: inout TaskRecord) {
        var brought: [StateHash: [UInt8]] = [:]
        for payload in command.payloads {
            let bytes = [UInt8](payload)
            brought[SHA256.hash(bytes)] = bytes
        }
        func content(of part: PayloadPart) -> ArraySlice<UInt8>? {
            part.digest.flatMap { brought[$0] }.flatMap(part.content)
        }
        packCheckpoints(of: key, &record, reading: content)
        // A stream has its own packs, so that no checkpoint keeps trimmed chunks on disk.
        packStream(of: key, &record, reading: content)
    }

    private mutating func packCheckpoints(
        of key: TaskKey, _ record: inout TaskRecord, reading content: (PayloadPart) -> ArraySlice<UInt8>?
    ) {
        var builder = PackBuilder<(key: CheckpointKey, row: CheckpointRecord)>()
        for (place, held) in checkpointRows(of: key, step: nil) {
            var row = held.record
            if row.value.inlineByteCount > FoldLimits.inlineValueBytes {
                builder.add(row.value.inlineBytes, for: (place, row))
            }
            guard row.value.parts.count == 1, let part = row.value.parts.first else { continue }
            if part.length < FoldLimits.smallPayloadBytes, let bytes = content(part) {
                builder.add(bytes, for: (place, row))
            } else if part.sliceLength == 0 {
                // The payload is a pack by itself, and only changes its budget.
                row.value.reference.parts = [part.slice(0..<Int(part.length))]
                putCheckpoint(row, at: place, of: &record)
            }
        }
        for pack in builder.packs {
            let part = bring(Data(pack.bytes))
            for (item, range) in pack.members {
                var row = item.row
                row.value.reference.storedLength = UInt64(range.count)
                row.value.reference.parts = [part.slice(range)]
                putCheckpoint(row, at: item.key, of: &record)
            }
        }
    }

    private mutating func packStream(
        of key: TaskKey, _ record: inout TaskRecord, reading content: (PayloadPart) -> ArraySlice<UInt8>?
    ) {
        var builder = PackBuilder<JoinedChunk>()
        for joined in joinedChunks(of: key, reading: content) {
            builder.add(ArraySlice(joined.chunk.lines), for: joined)
        }
        for pack in builder.packs {
            let part = bring(Data(pack.bytes))
            for (joined, range) in pack.members {
                var row = StreamRecord()
                row.chunk.endOffset = joined.chunk.endOffset
                row.chunk.count = joined.chunk.count
                row.foldedLines = part.slice(range)
                for place in joined.keys { removeStreamRow(place, of: &record) }
                putStreamRow(row, at: joined.keys[joined.keys.count - 1], of: &record)
            }
        }
    }

    /// The full chunks whose lines are at hand.
    private func joinedChunks(of key: TaskKey, reading content: (PayloadPart) -> ArraySlice<UInt8>?) -> [JoinedChunk] {
        var joined: [JoinedChunk] = []
        for (place, row) in streamRows(from: StreamKey(key, .chunk)) {
            guard place.kind == .chunk else { break }
            var chunk = row.record.chunk
            if row.record.hasFoldedLines {
                guard let lines = content(row.record.foldedLines) else { continue }
                chunk.lines = Data(lines)
            }
            guard let last = joined.indices.last, joined[last].chunk.endOffset == chunk.firstOffset,
                joined[last].chunk.lines.count + chunk.lines.count <= FoldLimits.chunkBytes
            else {
                joined.append(JoinedChunk(keys: [place], chunk: chunk))
                continue
            }
            joined[last].keys.append(place)
            joined[last].chunk.lines.append(chunk.lines)
            joined[last].chunk.count &+= chunk.count
            joined[last].chunk.endOffset = chunk.endOffset
        }
        return joined
    }
}
