import Postgres

/// The statements of `NotificationQueries`: an index has each kind of notification in order.
enum NotificationSQL {
    static func page(_ query: NotificationQuery) -> PostgresStatement {
        var sql = BoundSQL()
        let (tenant, reader) = (sql.bind(.text(query.tenant.storable)), sql.bind(.text(query.reader.storable)))
        let isRead = """
            SELECT FROM notifications_read r WHERE r.tenant = e.tenant AND r.reader = \(reader)
                AND r.revision = e.revision AND r.ordinal = e.ordinal
            """
        let wanted = "\(isOpen)\(query.isUnreadOnly ? " AND NOT EXISTS (\(isRead))" : "")"
        let sources = sources(tenant, reader, query, &sql).map { "FROM task_events e WHERE \($0) AND \(wanted)" }
        var (place, skipped) = ("", 0)
        switch query.start {
        case .offset(let offset): skipped = offset
        case .after(let id):
            let (revision, ordinal) = (sql.bind(.int8(id.revision.stored)), sql.bind(.int8(Int64(id.ordinal))))
            place = " AND (e.revision, e.ordinal) < (\(revision)::bigint, \(ordinal)::integer)"
        }
        // One more than the page has tells whether the list goes on.
        let reach = sql.bind(.int8(Int64(skipped + query.limit + 1)))
        let (count, offset) = (sql.bind(.int8(Int64(query.limit + 1))), sql.bind(.int8(Int64(skipped))))
        let newest = sources.map {
            "(SELECT e.* \($0)\(place) ORDER BY e.revision DESC, e.ordinal DESC LIMIT \(reach))"
        }
        return PostgresStatement(
            """
            SELECT c.total, n.*, t.title, r.read_at
            FROM (SELECT \(sources.map { "(SELECT count(*) \($0))" }.joined(separator: " + ")) AS total) c
            LEFT JOIN (
                SELECT * FROM (\(newest.joined(separator: " UNION ALL "))) u
                ORDER BY u.revision DESC, u.ordinal DESC LIMIT \(count) OFFSET \(offset)
            ) n ON true
            LEFT JOIN tasks t ON t.tenant = n.tenant AND t.task_id = n.task_id
            LEFT JOIN notifications_read r ON r.tenant = n.tenant AND r.reader = \(reader)
                AND r.revision = n.revision AND r.ordinal = n.ordinal
            ORDER BY n.revision DESC, n.ordinal DESC
            """, sql.values)
    }

    /// Writes nothing into a database of another cluster: that it is one is found out only then.
    static func mark(
        _ id: NotificationID, _ query: NotificationQuery, _ cluster: ClusterIdentity
    ) -> PostgresStatement {
        var sql = BoundSQL()
        let (tenant, reader) = (sql.bind(.text(query.tenant.storable)), sql.bind(.text(query.reader.storable)))
        let (revision, ordinal) = (sql.bind(.int8(id.revision.stored)), sql.bind(.int8(Int64(id.ordinal))))
        let own = sql.bind(.text(cluster.clusterID))
        let found = sources(tenant, reader, query, &sql).map { source in
            """
            SELECT e.tenant, e.task_id, e.revision, e.ordinal FROM task_events e
            WHERE \(source) AND e.revision = \(revision) AND e.ordinal = \(ordinal)
                AND EXISTS (SELECT FROM projection p WHERE p.cluster_id = \(own))
            """
        }
        return PostgresStatement(
            """
            WITH found AS (\(found.joined(separator: " UNION ALL "))), marked AS (
                INSERT INTO notifications_read (tenant, reader, task_id, revision, ordinal)
                SELECT f.tenant, \(reader), f.task_id, f.revision, f.ordinal FROM found f ON CONFLICT DO NOTHING
            ) SELECT EXISTS (SELECT FROM found) AS found
            """, sql.values)
    }

    /// What an event must be to be one of the reader's, for each index that has such events.
    private static func sources(
        _ tenant: String, _ reader: String, _ query: NotificationQuery, _ sql: inout BoundSQL
    ) -> [String] {
        var shown = ""
        if !query.hiddenCreators.isEmpty {
            let names = sql.bind(.textArray(query.hiddenCreators.map(\.storable)))
            shown = " AND e.data ->> 'created_by' <> ALL (\(names))"
        }
        if let scope = query.scope {
            shown += " AND " + scope.condition(metadata: "e.data", owner: "e.data ->> 'created_by'", &sql)
        }
        // An assignee is never the creator, so no event is in both.
        let own = ["created_by", "assignee"].map { role in
            """
            e.tenant = \(tenant) AND e.data ->> '\(role)' = \(reader)\(shown)
            AND e.kind IN ('task_completed', 'task_failed', 'approval_required')
            """
        }
        guard query.decidesForOthers else { return own }
        let others = """
            e.tenant = \(tenant) AND e.kind = 'approval_required' AND e.data ->> 'created_by' <> \(reader)\(shown)
            AND e.data ->> 'assignee' IS DISTINCT FROM \(reader)
            """
        return own + [others]
    }

    /// Any later event of a step ends its request. The request of an approval wait has events of its own.
    private static let isOpen = """
        (e.kind <> 'approval_required' OR NOT EXISTS (
            SELECT FROM task_events l WHERE l.tenant = e.tenant AND l.task_id = e.task_id AND l.revision > e.revision
                AND (l.data ->> 'step_id' = e.data ->> 'step_id'
                        AND l.data ->> 'request' IS NOT DISTINCT FROM e.data ->> 'request'
                    OR l.kind IN ('task_completed', 'task_failed', 'task_cancelled'))))
        """
}
