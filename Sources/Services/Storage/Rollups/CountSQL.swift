import ClusterState
import Postgres
import Telemetry

/// Counts the tasks of a filter by status, without reading them.
enum CountSQL {
    /// The most stored words that a search word is replaced with. With more, it stays a prefix.
    static let completions: Int = 200

    /// Rows of `status` and `total`, whatever the filter's status. Nil if no rollup serves the filter.
    static func byStatus(_ filter: TaskFilter) -> PostgresStatement? {
        let named = [filter.taskType, filter.agent, filter.createdBy].compactMap(\.self) + filter.hiddenCreators
        guard !named.contains(""), filter.scope == nil, filter.team == nil, filter.worker == nil else { return nil }
        guard filter.tags.isEmpty, filter.parentID == nil, filter.isChild == nil, filter.ids == nil else { return nil }
        guard filter.customer == nil else { return nil }
        if let text = filter.text, !text.isEmpty {
            guard named.isEmpty, filter.priority == nil, filter.createdAfter == nil, filter.createdBefore == nil,
                text.completions.count == 1, let words = text.completions[0]
            else { return nil }
            return byStatus(tenant: filter.tenant, words: words)
        }
        guard filter.createdAfter != nil || filter.createdBefore != nil else { return ofAllTime(filter) }
        guard filter.createdBy == nil, filter.priority == nil, filter.hiddenCreators.isEmpty else { return nil }
        var query = FiguresQuery(
            tenant: filter.tenant, from: filter.createdAfter ?? WallTime(microsecondsSince1970: .min),
            to: filter.createdBefore ?? WallTime(microsecondsSince1970: .max))
        (query.taskType, query.agent) = (filter.taskType, filter.agent)
        return RollupSQL(.tasks, query)?.counts
    }

    private static func ofAllTime(_ filter: TaskFilter) -> PostgresStatement {
        var sql = BoundSQL()
        var shared = "tenant = \(sql.bind(.text(filter.tenant.storable)))"
        if let type = filter.taskType { shared += " AND task_type = \(sql.bind(.text(type.storable)))" }
        if let priority = filter.priority { shared += " AND priority = \(sql.bind(.int8(Int64(priority))))" }
        let agent = sql.bind(.text(filter.agent?.storable ?? "")) + "::text"
        let creator = sql.bind(.text(filter.createdBy?.storable ?? "")) + "::text"
        let hidden = sql.bind(.textArray(filter.hiddenCreators.map(\.storable))) + "::text[]"
        return PostgresStatement(
            """
            SELECT status, sum(tasks)::bigint AS total FROM (
                SELECT status, tasks FROM task_counts WHERE \(shared) AND agent = \(agent) AND created_by = \(creator)
                UNION ALL SELECT status, -tasks FROM task_counts
                WHERE \(shared) AND agent = \(agent) AND created_by = ANY (\(hidden)) AND \(creator) IN ('', created_by)
                UNION ALL SELECT status, sign FROM rollup_changes
                WHERE \(shared) AND NOT is_execution AND (\(agent) = '' OR \(agent) = ANY (agents))
                    AND \(creator) IN ('', created_by) AND created_by <> ALL (\(hidden))
            ) c GROUP BY status
            """, sql.values)
    }

    /// The stored words that begin with a prefix, the most frequent first. One more than `completions` if there are more.
    static func words(beginningWith prefix: String, tenant: String) -> PostgresStatement {
        // No word contains U+10FFFF.
        PostgresStatement(
            """
            SELECT word FROM (
                (SELECT word, sum(tasks) AS tasks FROM word_counts WHERE tenant = $1 AND word >= $2 AND word < $3
                    GROUP BY word ORDER BY word LIMIT \(completions + 1))
                UNION ALL SELECT word COLLATE "C", 0 FROM rollup_changes, unnest(tsvector_to_array(search)) word
                WHERE tenant = $1 AND search @@ $4::tsquery AND starts_with(word, $2)
            ) w GROUP BY word ORDER BY sum(tasks) DESC LIMIT \(completions + 1)
            """,
            [.text(tenant.storable), .text(prefix), .text(prefix + "\u{10FFFF}"), .text("'\(prefix)':*")])
    }

    /// The tasks with any of the words: those with the first from its count, and the others by reading them.
    private static func byStatus(tenant: String, words: [String]) -> PostgresStatement {
        let first = "'\(words[0])'"
        var sql = BoundSQL()
        let (tenant, word, match) = (
            sql.bind(.text(tenant.storable)), sql.bind(.text(words[0])), sql.bind(.text(first))
        )
        var others = ""
        if words.count > 1 {
            let any = sql.bind(.text(words.dropFirst().map { "'\($0)'" }.joined(separator: " | ")))
            others = """
                UNION ALL SELECT status, 1 FROM tasks
                WHERE tenant = \(tenant) AND search @@ \(any)::tsquery AND NOT search @@ \(match)::tsquery
                """
        }
        return PostgresStatement(
            """
            SELECT status, sum(tasks)::bigint AS total FROM (
                SELECT status, tasks FROM word_counts WHERE tenant = \(tenant) AND word = \(word)
                UNION ALL SELECT status, sign FROM rollup_changes WHERE tenant = \(tenant) AND search @@ \(match)::tsquery
                \(others)
            ) c GROUP BY status
            """, sql.values)
    }
}
