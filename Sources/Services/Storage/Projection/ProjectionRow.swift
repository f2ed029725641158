import ClusterState
import Postgres

/// The one row of `projection`.
enum ProjectionRow {
    /// Locks it until the transaction ends and gives the watermark, or raises a `ProjectionRefusal`.
    static let lock = "SELECT projection_lock($1, $2::integer, $3::bigint) AS revision"

    /// - Parameter expected: the watermark that it must have; any if nil.
    static func lockValues(_ cluster: ClusterIdentity, expected: Revision?) -> [PostgresValue] {
        [.text(cluster.clusterID), .int8(Int64(cluster.generation)), expected.map { .int8($0.stored) } ?? .null]
    }

    /// The same, but it also raises `behind` if the history ends before `stored`: no watermark equals the largest number.
    static func locking(_ cluster: ClusterIdentity, expected: Revision, stored: HistoryMark?) -> PostgresStatement {
        let values = lockValues(cluster, expected: expected)
        guard let stored else { return PostgresStatement(lock, values) }
        return PostgresStatement(
            """
            SELECT projection_lock($1, $2::integer, CASE
                WHEN EXISTS (SELECT FROM (\(history)) h WHERE h.events_revision < $4 OR h.audit_number < $5)
                THEN \(Int64.max) ELSE $3::bigint END) AS revision
            """, values + [.int8(stored.events.stored), .int8(Int64(clamping: stored.auditNumber))])
    }

    /// Never moves anything back. Without a history the statement is one for schemas that have none.
    static func advance(to revision: Revision, history: HistoryMark?) -> PostgresStatement {
        var (changes, values) = ("revision = greatest(revision, $1)", [PostgresValue.int8(revision.stored)])
        var returned = "revision"
        if let history {
            returned += ", events_revision, \(auditNumber) AS audit_number"
            changes += ", events_revision = greatest(events_revision, $2)"
            values.append(.int8(history.events.stored))
        }
        return PostgresStatement("UPDATE projection SET \(changes), updated_at = now() RETURNING \(returned)", values)
    }

    /// How far the history has come. Of the audit chain that is the last record of the newest generation.
    static let history = "SELECT revision, events_revision, \(auditNumber) AS audit_number FROM projection"

    private static let auditNumber =
        "coalesce((SELECT a.number FROM audit_logs a ORDER BY a.generation DESC, a.number DESC LIMIT 1), 0)"

    static func mark(_ rows: PostgresRows) throws(PostgresError) -> HistoryMark {
        guard let row = rows.first else { return HistoryMark(auditNumber: 0, events: .zero) }
        return HistoryMark(
            auditNumber: try row.unsigned("audit_number"), events: Revision(rawValue: try row.unsigned("events_revision")))
    }

    /// Whose database it is: no row while nobody has written.
    static let identity = "SELECT cluster_id, generation, revision FROM projection"

    /// Where the projection stands, in a snapshot: no row while nobody has written.
    static let watermark = "SELECT revision FROM projection"

    static func revision(_ rows: PostgresRows) throws(PostgresError) -> Revision {
        guard let row = rows.first else { throw .undecodable(column: "revision", .noSuchColumn) }
        return Revision(rawValue: UInt64(bitPattern: try row.decode("revision", as: Int64.self)))
    }

    /// Refuses to read what is not ours.
    static func check(_ rows: PostgresRows, _ cluster: ClusterIdentity) throws(StorageError) {
        guard let row = rows.first else { return }
        let (clusterID, generation): (String, Int)
        do throws(PostgresError) {
            (clusterID, generation) = (try row.decode("cluster_id"), try row.decode("generation"))
        } catch {
            throw StorageError(error)
        }
        guard clusterID == cluster.clusterID else { throw .foreignDatabase(clusterID: clusterID) }
        guard generation <= Int(cluster.generation) else { throw .newerGeneration(UInt16(clamping: generation)) }
    }
}

extension Revision {
    /// As `bigint`. The schema ends at generation 32,767, which is beyond any operator's patience.
    var stored: Int64 { Int64(clamping: rawValue) }
}
