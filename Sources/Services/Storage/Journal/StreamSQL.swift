public import ClusterState
import FoundationEssentials
import Postgres
import SwiftProtobuf

/// Consecutive chunks of a finished task's stream.
public struct StoredStream: Sendable {
    /// The first attempt of the run that wrote it; 0 if the task has no stream.
    public var run: UInt32 = 0
    public var chunks: [StreamChunk] = []
    public var endOffset: UInt64 = 0
}

/// The rows of `task_streams`.
enum StreamSQL {
    /// A row ends with the chunk that takes it past this.
    private static let rowBytes = 64 << 10
    /// A statement ends with the row that takes it past this.
    private static let statementBytes = 2 << 20
    private static let taskRows = RowSet(columns: ["tenant": .text, "task_id": .text])
    private static let chunkRows = RowSet(columns: [
        "tenant": .text, "task_id": .text, "end_offset": .int8, "entries": .int8, "run": .int8, "lines": .bytea,
    ])

    /// What replaces the rows of a finished task, or nil to leave them.
    static func stream(of task: TaskView, in state: ClusterState) throws(PayloadError) -> StoredStream? {
        // A task that finished while it was being restored has its whole stream only in PostgreSQL.
        guard !task.record.hasRestore, task.record.hasStream || task.record.runAttempt > 1 else { return nil }
        var rows: [StreamChunk] = []
        for chunk in try state.streamChunks(of: task.key, from: 0, bytes: .max) {
            guard let last = rows.indices.last, rows[last].lines.count < rowBytes || chunk.count == 0 else {
                rows.append(chunk)
                continue
            }
            rows[last].lines.append(chunk.lines)
            rows[last].count += chunk.count
            rows[last].endOffset = chunk.endOffset
        }
        return StoredStream(run: task.record.runAttempt, chunks: rows, endOffset: state.streamEnd(of: task.key))
    }

    static func replacing(_ streams: [(task: TaskKey, stream: StoredStream)]) -> [(
        statement: PostgresStatement, bytes: Int
    )] {
        guard !streams.isEmpty else { return [] }
        let deletion = PostgresStatement(
            "DELETE FROM task_streams s USING \(taskRows.source) WHERE s.tenant = r.tenant AND s.task_id = r.task_id",
            taskRows.values(streams.map { [.text($0.task.tenant.storable), .text($0.task.id)] }))
        var groups: [(rows: [[PostgresValue]], bytes: Int)] = []
        for (task, stream) in streams {
            for chunk in stream.chunks {
                if groups.last.map({ $0.bytes >= statementBytes }) ?? true { groups.append(([], 0)) }
                groups[groups.count - 1].rows.append([
                    .text(task.tenant.storable), .text(task.id), .int8(Int64(clamping: chunk.endOffset)),
                    .int8(Int64(chunk.count)), .int8(Int64(stream.run)), .bytea([UInt8](chunk.lines)),
                ])
                groups[groups.count - 1].bytes += chunk.lines.count
            }
        }
        let sql = "INSERT INTO task_streams SELECT * FROM \(chunkRows.source)"
        var statements = [(statement: deletion, bytes: 0)]
        for group in groups { statements.append((PostgresStatement(sql, chunkRows.values(group.rows)), group.bytes)) }
        return statements
    }

    /// The first row that ends after the offset, or else the last one.
    static func reading(from offset: UInt64, of task: TaskKey) -> PostgresStatement {
        PostgresStatement(
            """
            SELECT end_offset, entries, run, lines, stream_end
            FROM task_streams, (
                SELECT max(end_offset) AS stream_end FROM task_streams WHERE tenant = $1 AND task_id = $2) AS whole
            WHERE tenant = $1 AND task_id = $2 AND end_offset > least($3::bigint, stream_end - 1)
            ORDER BY end_offset LIMIT 1
            """, [.text(task.tenant.storable), .text(task.id), .int8(Int64(clamping: offset))])
    }

    static func decode(_ row: PostgresRow) throws(PostgresError) -> StoredStream {
        func number(_ column: String) throws(PostgresError) -> UInt64 {
            let value: Int64 = try row.decode(column)
            return UInt64(clamping: value)
        }
        let lines: [UInt8] = try row.decode("lines")
        var chunk = StreamChunk()
        chunk.endOffset = try number("end_offset")
        chunk.count = UInt32(clamping: try number("entries"))
        chunk.lines = Data(lines)
        return StoredStream(
            run: UInt32(clamping: try number("run")), chunks: [chunk], endOffset: try number("stream_end"))
    }
}
