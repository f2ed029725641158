import ClusterState
import Postgres
import Telemetry

/// Counts the tasks of a filter by status, without reading them.
enum CountSQL {
    /// Words that share a search's beginning, besides the most frequent one. With more, the tasks are read.
    static let otherWords: Int = 200

    /// Rows of `status` and `total`, whatever the filter's status. Nil if no rollup serves the filter; for one with a search,
    /// see `words`.
    static func byStatus(_ filter: TaskFilter) -> PostgresStatement? {
        let named = [filter.taskType, filter.agent, filter.createdBy].compactMap(\.self) + filter.hiddenCreators
        guard filter.text?.isEmpty ?? true, !named.contains("") else { return nil }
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

    /// For a search of one word with no other filter than the status: the stored words that begin with it, the most frequent
    /// first. Nil for any other filter.
    static func words(_ filter: TaskFilter) -> PostgresStatement? {
        var plain = TaskFilter(tenant: filter.tenant)
        (plain.text, plain.status) = (filter.text, filter.status)
        guard filter == plain, let words = filter.text?.words, words.count == 1 else { return nil }
        // No word contains U+10FFFF.
        return PostgresStatement(
            """
            SELECT word FROM (
                (SELECT word, sum(tasks) AS tasks FROM word_counts WHERE tenant = $1 AND word >= $2 AND word < $3
                    GROUP BY word ORDER BY word LIMIT \(otherWords + 2))
                UNION ALL SELECT word COLLATE "C", 0 FROM rollup_changes, unnest(tsvector_to_array(search)) word
                WHERE tenant = $1 AND search @@ $4::tsquery AND starts_with(word, $2)
            ) w GROUP BY word ORDER BY sum(tasks) DESC LIMIT \(otherWords + 2)
            """,
            [
                .text(filter.tenant.storable), .text(words[0]), .text(words[0] + "\u{10FFFF}"),
                .text(filter.text?.query ?? ""),
            ])
    }

    /// The tasks with any of the words: those with the first from its count, and the others by reading them.
    static func byStatus(tenant: String, words: [String]) -> PostgresStatement {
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
