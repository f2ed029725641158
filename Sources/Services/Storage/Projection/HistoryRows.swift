import ClusterState
import Postgres
import Raft
import Telemetry

/// Records of the audit chain, column by column: one statement writes them all.
struct AuditRows {
    private var generations: [Int64] = []
    private(set) var numbers: [Int64] = []
    private var lines: [String] = []
    private var hashes: [UInt8] = []
    private(set) var isFull = false

    init(after number: UInt64, of state: ClusterState, through confirmed: LogIndex, _ limits: StorageLimits) {
        var bytes = 0
        let fork = RollbackRecord.acceptedFork(in: state)
        for (number, record) in state.auditRecords(from: number + 1, limit: limits.batchRecords) {
            let revision = record.revision
            guard revision.index <= confirmed else { return }
            guard bytes < limits.batchHistoryBytes else { break }
            // After a fork, PostgreSQL has other records with these numbers. Those of the new generation supersede them.
            let isForked = fork.map { revision > $0 } ?? false
            generations.append(Int64(isForked ? state.generation : revision.generation))
            numbers.append(Int64(clamping: number))
            lines.append(record.line)
            hashes += record.hash
            bytes += record.line.utf8.count
        }
        isFull = numbers.count == limits.batchRecords || bytes >= limits.batchHistoryBytes
    }

    var statement: PostgresStatement? {
        numbers.isEmpty
            ? nil
            : PostgresStatement(
                "SELECT audit_append($1, $2, $3, $4) AS differing",
                [.int8Array(generations), .int8Array(numbers), .textArray(lines), .bytea(hashes)])
    }
}

/// Events of tasks, column by column. Those of one entry come together.
struct EventRows {
    private var tenants: [String] = []
    private var taskIDs: [String] = []
    private var revisions: [Int64] = []
    private var ordinals: [Int64] = []
    private var kinds: [String] = []
    private var times: [Int64] = []
    private var data: [String] = []
    /// The last entry that was looked at; nil if there was none.
    private(set) var end: Revision?
    private(set) var isFull = false

    init(after mark: Revision, of state: ClusterState, through confirmed: LogIndex, _ limits: StorageLimits) {
        let events = state.eventRecords(after: mark, limit: limits.batchEvents)
        var bytes = 0
        for (offset, record) in events {
            guard offset.index <= confirmed else { return }
            if offset.index != end?.index, bytes >= limits.batchHistoryBytes {
                isFull = true
                return
            }
            end = Revision(generation: state.generation, index: offset.index)
            // The history is that of tasks.
            guard !record.taskID.isEmpty, !state.isDeleted(record, expiredBefore: state.tasksExpiredWall) else { continue }
            append(record, at: offset)
            bytes += data[data.count - 1].utf8.count
        }
        isFull = events.count >= limits.batchEvents
    }

    private mutating func append(_ record: EventRecord, at offset: EventOffset) {
        tenants.append(record.tenant.storable)
        taskIDs.append(record.taskID)
        revisions.append(Revision(rawValue: record.revision).stored)
        ordinals.append(Int64(offset.ordinal))
        kinds.append(record.kind.name)
        times.append(WallTime(stored: record.occurredWall).microsecondsSince1970)
        data.append(EventData.text(of: record))
    }

    var statement: PostgresStatement? {
        revisions.isEmpty
            ? nil
            : PostgresStatement(
                """
                INSERT INTO task_events (tenant, task_id, revision, ordinal, kind, occurred_at, data)
                SELECT e.tenant, e.task_id, e.revision, e.ordinal, e.kind,
                    to_timestamp(e.microseconds::double precision / 1000000), e.data::jsonb
                FROM unnest($1::text[], $2::text[], $3::bigint[], $4::bigint[], $5::text[], $6::bigint[], $7::text[])
                    AS e (tenant, task_id, revision, ordinal, kind, microseconds, data)
                ON CONFLICT DO NOTHING
                """,
                [
                    .textArray(tenants), .textArray(taskIDs), .int8Array(revisions), .int8Array(ordinals),
                    .textArray(kinds), .int8Array(times), .textArray(data),
                ])
    }
}

/// Says where events are missing for good.
enum GapRow {
    static func statement(after: Revision, through: Revision) -> PostgresStatement {
        PostgresStatement(
            """
            INSERT INTO task_event_gaps (after_revision, through_revision) VALUES ($1, $2) ON CONFLICT DO NOTHING
            """, [.int8(after.stored), .int8(through.stored)])
    }
}
