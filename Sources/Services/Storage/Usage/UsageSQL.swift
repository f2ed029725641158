import ClusterState
import Postgres
import Telemetry

/// The statements that read the usage ledger.
enum UsageSQL {
    static func time(_ microseconds: String) -> String {
        "(timestamptz 'epoch' + \(microseconds) * interval '1 microsecond')"
    }

    static func sums(of columns: [String]) -> String {
        columns.map { "coalesce(sum(\($0)), 0)::bigint AS \($0)" }.joined(separator: ", ")
    }

    /// The first row is the total. The groups follow, periods in order and others by cost.
    static func groups(
        _ query: UsageQuery, by grouping: UsageGrouping, limit: Int, _ layout: UsageLayout
    ) -> PostgresStatement {
        var sql = BoundSQL()
        let isSelected = condition(query, &sql)
        let columns = ["calls"] + layout.amountColumns
        let regular = sql.bind(.textArray(UsageSummary.regularStatuses))
        let measures = """
            \(sums(of: columns)),
            coalesce(sum(calls) FILTER (WHERE status <> ALL (\(regular))), 0)::bigint AS failed
            """
        var longest = UsageSpan.eightDays
        let cost = layout == .basic ? "cost_micro_usd" : "cost_micro_usd + cost_remainder / 1e6"
        var order = "\(cost) DESC, calls DESC, name"
        var source = "sums"
        let key: String
        let name: String
        switch grouping {
        case .attribute(.tag):
            key = "tags"
            name = "tag"
            source = "sums LEFT JOIN LATERAL unnest(key) AS tag ON true"
        case .attribute(let attribute):
            key = attribute.column
            name = "nullif(key, '')"
        case .period(let period):
            longest = period.span
            key = "date_bin(interval '1 \(period.rawValue)', at, timestamptz 'epoch')"
            name = #"to_char(key AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"')"#
            order = "name"
        }
        let rows =
            query.customer.map { calls(ofCustomer: $0, in: query.range, layout, &sql) }
            ?? rows(covering: longest.cover(query.range), UsageSummary(for: query, by: grouping), layout, &sql)
        let totals = sums(of: columns + ["failed"])
        return PostgresStatement(
            """
            WITH sums AS MATERIALIZED (
                SELECT \(key) AS key, \(measures) FROM (\(rows)) AS parts JOIN usage_series USING (series)
                WHERE \(isSelected) GROUP BY 1)
            SELECT * FROM (
                SELECT false AS is_group, NULL::text AS name, \(totals) FROM sums
                UNION ALL SELECT true, \(name), \(totals) FROM \(source) GROUP BY 2) AS report
            ORDER BY is_group, \(order) LIMIT \(limit + 1)
            """, sql.values)
    }

    /// Customers have no rollups, because there are too many of them.
    private static func calls(
        ofCustomer digest: String, in range: Range<Int64>, _ layout: UsageLayout, _ sql: inout BoundSQL
    )
        -> String
    {
        """
        SELECT ended_at AS at, series, 1 AS calls, \(layout.amountColumns.joined(separator: ", ")) FROM usage_calls
        WHERE \(isOfCustomer(digest, &sql)) AND ended_at >= \(time(sql.bind(.int8(range.lowerBound))))
            AND ended_at < \(time(sql.bind(.int8(range.upperBound))))
        """
    }

    /// The first condition selects the partial index. The digest is a hexadecimal prefix, so `g` ends its range.
    private static func isOfCustomer(_ digest: String, _ sql: inout BoundSQL) -> String {
        "customer <> '' AND customer >= \(sql.bind(.text(digest))) AND customer < \(sql.bind(.text(digest + "g")))"
    }

    /// `OFFSET 0` makes each part one index scan, whatever the tables' statistics say.
    private static func rows(
        covering parts: [(span: UsageSpan?, range: Range<Int64>)], _ summary: UsageSummary, _ layout: UsageLayout,
        _ sql: inout BoundSQL
    ) -> String {
        let amounts = layout.amountColumns.joined(separator: ", ")
        let spans = parts.map { $0.span?.rawValue ?? 0 }
        let summaries = spans.map { $0 < UsageSummary.shortestSpan.rawValue ? UsageSummary.full : summary }
        let columns: [[Int64]] = [
            spans, summaries.map(\.rawValue), parts.map(\.range.lowerBound), parts.map(\.range.upperBound),
        ]
        let arrays = columns.map { sql.bind(.int8Array($0)) }.joined(separator: ", ")
        return """
            SELECT found.* FROM unnest(\(arrays)) AS part (span, kind, low, high), LATERAL (
                SELECT starts_at AS at, series, calls, \(amounts) FROM usage_rollups
                WHERE span_seconds = span AND summary = kind
                    AND starts_at >= \(time("low")) AND starts_at < \(time("high"))
                UNION ALL
                SELECT ended_at, series, 1, \(amounts) FROM usage_calls
                WHERE span = 0 AND ended_at >= \(time("low")) AND ended_at < \(time("high"))
                OFFSET 0) AS found
            """
    }

    /// The newest first.
    static func calls(
        _ query: UsageQuery, task: String?, before: UsageCall.Position?, limit: Int, _ layout: UsageLayout
    ) -> PostgresStatement {
        var sql = BoundSQL()
        var end = (time: query.range.upperBound, id: Int64.min)
        if let before, UsageQuery.clamped(before.ended) < end.time {
            end = (UsageQuery.clamped(before.ended), before.id)
        }
        let low = time(sql.bind(.int8(query.range.lowerBound)))
        let high = time(sql.bind(.int8(end.time)))
        let inRange = "ended_at >= \(low) AND (ended_at, call_id) < (\(high), \(sql.bind(.int8(end.id))))"
        let series = "usage_series WHERE \(condition(query, &sql))"
        // IS TRUE keeps this a hashed filter. A join could lose the order of the index.
        let isSelected = "(series IN (SELECT series FROM \(series))) IS TRUE"
        let count = sql.bind(.int8(Int64(limit)))
        let newest = "ended_at DESC, call_id DESC LIMIT \(count)"
        let page: String
        let indexed = [task.map { "task_id = \(sql.bind(.text($0)))" }, query.customer.map { isOfCustomer($0, &sql) }]
            .compactMap(\.self)
        if !indexed.isEmpty {
            page = """
                SELECT * FROM usage_calls WHERE \(indexed.joined(separator: " AND ")) AND \(inRange) AND \(isSelected)
                ORDER BY \(newest)
                """
        } else {
            // The rollups name the hours that have such calls, so the calls need no index for each filter. Only
            // the two hours at the ends of the range can be without a selected call.
            page = """
                SELECT found.* FROM (
                    SELECT DISTINCT ON (starts_at) starts_at FROM usage_rollups
                    WHERE span_seconds = \(UsageSpan.hour.rawValue) AND summary = \(UsageSummary.full.rawValue)
                        AND starts_at >= (SELECT min(used_from) FROM \(series))
                        AND starts_at < (SELECT max(used_until) FROM \(series))
                        AND starts_at > \(low) - interval '1 hour' AND starts_at <= \(high) AND \(isSelected)
                    ORDER BY starts_at DESC LIMIT \(count) + 2) AS hours, LATERAL (
                    SELECT * FROM usage_calls
                    WHERE ended_at >= greatest(starts_at, \(low))
                        AND ended_at <= least(starts_at + interval '1 hour' - interval '1 microsecond', \(high))
                        AND (\(inRange)) IS TRUE AND \(isSelected)
                    ORDER BY \(newest)) AS found
                ORDER BY starts_at DESC, \(newest)
                """
        }
        var columns = layout.amountColumns
        if layout == .detailed { columns += ["version", "service_tier", "provider_request_id"] }
        return PostgresStatement(
            """
            SELECT ended_at, call_id, latency_ms, task_id, \(columns.joined(separator: ", ")),
                tenant, user_name, key_id, team, agent, model, provider, status, tags
            FROM (\(page)) AS page JOIN usage_series AS known USING (series) ORDER BY \(newest)
            """, sql.values)
    }

    private static func condition(_ query: UsageQuery, _ sql: inout BoundSQL) -> String {
        var terms = ["tenant = \(sql.bind(.text(query.tenant.storable)))"]
        for (attribute, value) in query.filters {
            terms.append("\(sql.bind(.text(value.storable))) = \(attribute == .tag ? "ANY (tags)" : attribute.column)")
        }
        if let scope = query.scope {
            let user = sql.bind(.text(scope.user.storable))
            terms.append("(user_name = \(user) OR team = ANY (\(sql.bind(.textArray(scope.teams)))))")
        }
        if !query.hiddenUsers.isEmpty {
            terms.append("user_name <> ALL (\(sql.bind(.textArray(query.hiddenUsers.map(\.storable)))))")
        }
        return terms.joined(separator: " AND ")
    }

    static func group(_ row: PostgresRow, _ layout: UsageLayout) throws(PostgresError) -> UsageGroup {
        UsageGroup(
            name: try row.decode("name"), calls: try row.decode("calls"), failedCalls: try row.decode("failed"),
            amounts: try amounts(in: row, layout))
    }

    static func call(_ row: PostgresRow, _ layout: UsageLayout) throws(PostgresError) -> UsageCall {
        let ended: PostgresTimestamp = try row.decode("ended_at")
        let time = WallTime(microsecondsSince1970: ended.microsecondsSinceUnixEpoch)
        var call = UsageCall(at: UsageCall.Position(ended: time, id: try row.decode("call_id")))
        call.series.tenant = try row.decode("tenant")
        call.series.user = try row.decode("user_name")
        call.series.key = try row.decode("key_id")
        call.series.team = try row.decode("team")
        call.series.agent = try row.decode("agent")
        call.series.model = try row.decode("model")
        call.series.provider = try row.decode("provider")
        call.series.status = try row.decode("status")
        call.series.tags = try row.decode("tags")
        if layout == .detailed {
            call.series.version = try row.decode("version")
            call.serviceTier = try row.decode("service_tier")
            call.providerRequestID = try row.decode("provider_request_id")
        }
        call.amounts = try amounts(in: row, layout)
        call.latencyMilliseconds = try row.decode("latency_ms")
        call.taskID = try row.decode("task_id")
        return call
    }

    private static func amounts(in row: PostgresRow, _ layout: UsageLayout) throws(PostgresError) -> UsageAmounts {
        var amounts = UsageAmounts()
        for (column, field) in layout.amounts { amounts[keyPath: field] = try row.decode(column) }
        amounts.normalize()
        return amounts
    }
}

extension UsageAttribute {
    fileprivate var column: String {
        switch self {
        case .user: "user_name"
        case .key: "key_id"
        case .tag: "tags"
        case .team, .model, .provider, .agent, .status, .version: rawValue
        }
    }
}

extension UsageGrouping.Period {
    fileprivate var span: UsageSpan {
        switch self {
        case .minute: .minute
        case .hour: .hour
        case .day: .day
        }
    }
}
