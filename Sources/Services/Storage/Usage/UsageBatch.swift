import Postgres
import Telemetry

/// Calls that are written in one transaction, as one array for each column.
public struct UsageBatch: Sendable {
    private struct Minute: Hashable {
        let start: Int64
        let series: Int64
    }

    /// A rollup that the calls of a series are added to.
    private struct Target {
        let summary: UsageSummary
        let series: Int64
    }

    private var seriesIDs: [UsageSeries: Int64] = [:]
    private var last: (series: UsageSeries, id: Int64)?
    private(set) var times: [Int64] = []
    private var ids: [Int64] = []
    private var series: [Int64] = []
    private var amounts: [UsageAmounts] = []
    private var latencies: [Int64] = []
    private var tasks: [String] = []
    private var customers: [String] = []
    private var tiers: [String] = []
    private var requestIDs: [String] = []

    public init() {}

    public var count: Int { times.count }

    public mutating func append(_ call: UsageCall) {
        let seriesID = id(of: call.series)
        times.append(call.position.ended.microsecondsSince1970)
        ids.append(call.position.id)
        series.append(seriesID)
        amounts.append(call.amounts)
        latencies.append(Int64(Int32(clamping: call.latencyMilliseconds)))
        tasks.append(call.taskID ?? "")
        customers.append(call.customer)
        tiers.append(call.serviceTier)
        requestIDs.append(call.providerRequestID)
    }

    private mutating func id(of series: UsageSeries) -> Int64 {
        if let last, last.series == series { return last.id }
        let id = seriesIDs[series] ?? series.id
        seriesIDs[series] = id
        last = (series, id)
        return id
    }

    /// The series are locked in order before their rollups, so the batches of two nodes cannot deadlock.
    func statements(_ layout: UsageLayout) -> [PostgresStatement] {
        var all: [Int64: UsageSeries] = [:]
        var targets: [Int64: [Target]] = [:]
        for (series, id) in seriesIDs {
            targets[id] = UsageSummary.allCases.map { summary in
                let reduced = summary.reduce(series)
                let target = Target(summary: summary, series: summary == .full ? id : reduced.id)
                all[target.series] = reduced
                return target
            }
        }
        return [writingCalls(layout), writing(all)] + writingVersions(of: all) + [writingRollups(to: targets, layout)]
    }

    private func writingCalls(_ layout: UsageLayout) -> PostgresStatement {
        var columns = ["call_id", "series", "latency_ms"] + layout.amountColumns
        var values = [ids, series, latencies].map(PostgresValue.int8Array) + Self.arrays(amounts, layout)
        if layout == .detailed {
            columns += ["service_tier", "provider_request_id"]
            values += [.textArray(tiers), .textArray(requestIDs)]
        }
        // The column exists only once tasks can have customers.
        if customers.contains(where: { !$0.isEmpty }) {
            columns.append("customer")
            values.append(.textArray(customers))
        }
        var sql = BoundSQL()
        let ended = UsageSQL.time("unnest(\(sql.bind(.int8Array(times))))")
        let task = "nullif(unnest(\(sql.bind(.textArray(tasks)))), '')"
        let others = values.map { "unnest(\(sql.bind($0)))" }.joined(separator: ", ")
        return PostgresStatement(
            """
            INSERT INTO usage_calls (ended_at, task_id, \(columns.joined(separator: ", ")))
            SELECT \(ended), \(task), \(others)
            """, sql.values)
    }

    private func writing(_ series: [Int64: UsageSeries]) -> PostgresStatement {
        let rows = series.mapValues(\.texts).sorted { $0.key < $1.key }
        let texts = UsageSeries().texts.indices.map { column in PostgresValue.textArray(rows.map { $0.value[column] }) }
        let usedFrom = UsageSpan.day.start(containing: times.min() ?? 0)
        let usedUntil = UsageSpan.day.start(containing: times.max() ?? 0) + UsageSpan.day.microseconds
        return PostgresStatement(
            """
            INSERT INTO usage_series AS known
                (used_until, series, tenant, user_name, key_id, team, agent, model, provider, status, tags, used_from)
            SELECT \(UsageSQL.time("$1")), unnest($2), unnest($3), unnest($4), unnest($5), unnest($6), unnest($7),
                unnest($8), unnest($9), unnest($10), string_to_array(unnest($11), ','), \(UsageSQL.time("$12"))
            ON CONFLICT (series) DO UPDATE
            SET used_from = least(known.used_from, excluded.used_from),
                used_until = greatest(known.used_until, excluded.used_until)
            WHERE known.used_until < excluded.used_until OR known.used_from > excluded.used_from
            """, [.int8(usedUntil), .int8Array(rows.map(\.key))] + texts + [.int8(usedFrom)])
    }

    /// A statement of its own, because the column exists only once workers can have versions.
    private func writingVersions(of series: [Int64: UsageSeries]) -> [PostgresStatement] {
        let rows = Array(series.filter { !$0.value.version.isEmpty })
        guard !rows.isEmpty else { return [] }
        let update = """
            UPDATE usage_series AS known SET version = given.version FROM unnest($1, $2) AS given (series, version)
            WHERE known.series = given.series AND known.version = ''
            """
        return [PostgresStatement(update, [.int8Array(rows.map(\.key)), .textArray(rows.map(\.value.version))])]
    }

    private func writingRollups(to targets: [Int64: [Target]], _ layout: UsageLayout) -> PostgresStatement {
        var minutes: [Minute: UsageGroup] = [:]
        for index in times.indices {
            let minute = Minute(start: UsageSpan.minute.start(containing: times[index]), series: series[index])
            minutes[minute, default: UsageGroup()].add(call: amounts[index])
        }
        let sums = ["calls"] + layout.amountColumns
        let columns = sums.joined(separator: ", ")
        let rows = minutes.flatMap { minute, group in
            (targets[minute.series] ?? []).map { (start: minute.start, target: $0, group: group) }
        }
        let keys: [[Int64]] = [
            UsageSpan.allCases.map(\.rawValue), rows.map(\.target.summary.rawValue), rows.map(\.start),
            rows.map(\.target.series), rows.map(\.group.calls),
        ]
        let values = keys.map(PostgresValue.int8Array) + Self.arrays(rows.map(\.group.amounts), layout)
        let arrays = (2...values.count).map { "$\($0)" }.joined(separator: ", ")
        return PostgresStatement(
            """
            INSERT INTO usage_rollups AS known (span_seconds, summary, starts_at, series, \(columns))
            SELECT span, summary, \(UsageSQL.time("(start - start % (span * 1000000))")), series,
                \(UsageSQL.sums(of: sums))
            FROM unnest($1) AS span, unnest(\(arrays)) AS minutes (summary, start, series, \(columns))
            WHERE summary = \(UsageSummary.full.rawValue) OR span >= \(UsageSummary.shortestSpan.rawValue)
            GROUP BY 1, 2, 3, 4
            ON CONFLICT (span_seconds, summary, starts_at, series) DO UPDATE
            SET \(sums.map { "\($0) = known.\($0) + excluded.\($0)" }.joined(separator: ", "))
            """, values)
    }

    private static func arrays(_ rows: [UsageAmounts], _ layout: UsageLayout) -> [PostgresValue] {
        layout.amounts.map { amount in .int8Array(rows.map { $0[keyPath: amount.field] }) }
    }
}

extension UsageGroup {
    fileprivate mutating func add(call: UsageAmounts) {
        calls += 1
        amounts.add(call)
    }
}
