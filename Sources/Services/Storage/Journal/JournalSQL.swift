import ClusterState
import Postgres
import Telemetry

/// The rows of `task_journal`.
enum JournalSQL {
    /// A statement ends with the entry that takes it past this.
    private static let statementBytes = 2 << 20

    private static let rowSet = RowSet(columns: [
        "tenant": .text, "task_id": .text, "started_at": .timestamptz, "entry_id": .text, "ended_at": .timestamptz,
        "kind": .text, "step": .int8, "fields": .text, "content": .text,
    ])

    private static let chargedRows: RowSet = RowSet(columns: [
        "tenant": .text, "task_id": .text, "started_at": .timestamptz, "entry_id": .text, "ended_at": .timestamptz,
        "kind": .text, "step": .int8, "fields": .text, "content": .text, "owner": .text, "bytes": .int8,
    ])

    /// Safe to repeat. A resume can change an entry: an error that was replayed is then tried again.
    static func writing(_ entries: [(task: TaskKey, entry: JournalEntry)]) -> [(
        statement: PostgresStatement, bytes: Int
    )] {
        var groups: [(rows: [[PostgresValue]], bytes: Int)] = []
        for (task, entry) in entries {
            if groups.last.map({ $0.bytes >= statementBytes }) ?? true { groups.append(([], 0)) }
            groups[groups.count - 1].rows.append(row(entry, of: task))
            groups[groups.count - 1].bytes += entry.bytes
        }
        let sql = """
            INSERT INTO task_journal SELECT DISTINCT ON (tenant, task_id, started_at, entry_id) * FROM \(rowSet.source)
            ON CONFLICT (tenant, task_id, started_at, entry_id) DO UPDATE SET fields = excluded.fields
            WHERE task_journal.fields <> excluded.fields
            """
        return groups.map { (PostgresStatement(sql, rowSet.values($0.rows)), $0.bytes) }
    }

    /// Stores log lines, and adds the new ones to their owners' usage, so it is safe to repeat.
    ///
    /// It is one statement that locks the owners in order, and before their tasks, so that nodes do not deadlock on them.
    static func charging(_ lines: [ChargedLine]) -> PostgresStatement {
        let rows: [[PostgresValue]] = lines.map { line in
            row(line.entry, of: line.task) + [.text(line.account.user.storable), .int8(Int64(line.entry.bytes))]
        }
        return PostgresStatement(
            """
            WITH lines AS (
                SELECT DISTINCT ON (tenant, task_id, started_at, entry_id) * FROM \(chargedRows.source)),
            written AS (
                INSERT INTO task_journal
                SELECT tenant, task_id, started_at, entry_id, ended_at, kind, step, fields, content FROM lines
                ON CONFLICT DO NOTHING RETURNING tenant, task_id, started_at, entry_id),
            added AS (
                SELECT tenant, task_id, owner, sum(bytes) AS bytes
                FROM written JOIN lines USING (tenant, task_id, started_at, entry_id) GROUP BY 1, 2, 3),
            of_tasks AS (
                INSERT INTO task_log_usage AS t SELECT * FROM added
                ON CONFLICT (tenant, task_id, owner) DO UPDATE SET bytes = t.bytes + excluded.bytes)
            INSERT INTO user_log_usage AS u SELECT tenant, owner, sum(bytes) FROM added GROUP BY 1, 2 ORDER BY 1, 2
            ON CONFLICT (tenant, owner) DO UPDATE SET bytes = u.bytes + excluded.bytes
            """, chargedRows.values(rows))
    }

    private static func row(_ entry: JournalEntry, of task: TaskKey) -> [PostgresValue] {
        [
            .text(task.tenant.storable), .text(task.id), .timestamptz(entry.position.startedAt),
            .text(entry.position.id), .timestamptz(entry.endedAt), .text(entry.kind.rawValue),
            entry.step.map { PostgresValue.int8(Int64($0)) } ?? .null, text(entry.fields),
            entry.content.map(text) ?? .null,
        ]
    }

    private static func text(_ json: [UInt8]) -> PostgresValue { .text(String(decoding: json, as: UTF8.self).storable) }

    /// Up to `limit + 1` entries, or those up to the one that fills a page.
    static func reading(_ query: JournalQuery, of task: TaskKey) -> PostgresStatement {
        let after = query.after ?? JournalEntry.Position(message: "")
        return PostgresStatement(
            within(
                JournalQuery.pageBytes,
                """
                SELECT * FROM task_journal
                WHERE tenant = $1 AND task_id = $2 AND (started_at, entry_id) > ($3::timestamptz, $4::text)
                    AND kind = ANY ($5) AND coalesce(ended_at >= $6::timestamptz, true)
                ORDER BY started_at, entry_id LIMIT $7
                """),
            [
                .text(task.tenant.storable), .text(task.id), .timestamptz(after.startedAt), .text(after.id.storable),
                .textArray(query.kinds.map(\.rawValue)), .timestamptz(query.since), .int8(Int64(query.limit + 1)),
            ])
    }

    static func reading(_ positions: [JournalEntry.Position], of task: TaskKey, bytes: Int) -> PostgresStatement {
        PostgresStatement(
            within(
                bytes,
                """
                SELECT j.* FROM unnest($3::timestamptz[], $4::text[]) AS w (started_at, entry_id), LATERAL (
                    SELECT * FROM task_journal WHERE tenant = $1 AND task_id = $2 AND started_at = w.started_at
                        AND entry_id = w.entry_id COLLATE "C" LIMIT 1) j
                """),
            [
                .text(task.tenant.storable), .text(task.id),
                .array(.timestamptz, positions.map { .timestamptz($0.startedAt) }), .textArray(positions.map(\.id)),
            ])
    }

    /// The rows of a query in the journal's order, up to the one that takes them past a size.
    private static func within(_ bytes: Int, _ query: String) -> String {
        """
        SELECT * FROM (
            SELECT *, sum(octet_length(fields) + coalesce(octet_length(content), 0))
                OVER (ORDER BY started_at, entry_id ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) AS bytes_before
            FROM (\(query)) found) sized
        WHERE coalesce(bytes_before, 0) < \(bytes) ORDER BY started_at, entry_id
        """
    }

    /// Nil for a kind of a later release.
    static func entry(_ row: PostgresRow) throws(PostgresError) -> JournalEntry? {
        guard let kind = JournalEntry.Kind(rawValue: try row.decode("kind")) else { return nil }
        let fields: String = try row.decode("fields")
        let content: String? = try row.decode("content")
        let position = JournalEntry.Position(try row.time("started_at"), id: try row.decode("entry_id"))
        var entry = JournalEntry(kind, at: position, fields: Array(fields.utf8))
        entry.endedAt = try row.optionalTime("ended_at")
        entry.step = try row.optional("step")
        entry.content = content.map { Array($0.utf8) }
        return entry
    }
}
