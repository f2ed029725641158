import APICore
import APISupport
import JSON
import Providers
import Storage
import Telemetry

/// A field of a usage report. The JSON form, its schema and the CSV form all follow from a list of these.
struct UsageColumn<Row>: Sendable {
    enum Value: Sendable {
        case text(@Sendable (Row) -> String)
        /// An empty text is null.
        case optionalText(@Sendable (Row) -> String)
        case list(@Sendable (Row) -> [String])
        case count(@Sendable (Row) -> Int64)
        case flag(@Sendable (Row) -> Bool)
        case cost(@Sendable (Row) -> MicroUSD)
    }

    let name: String
    let value: Value

    init(_ name: String, _ value: Value) {
        self.name = name
        self.value = value
    }

    fileprivate var schema: JSONValue {
        switch value {
        case .text: Schemas.string
        case .optionalText: Schemas.nullable(Schemas.string)
        case .list: Schemas.list(of: Schemas.string)
        case .count: Schemas.integer
        case .flag: Schemas.boolean
        case .cost: Schemas.number
        }
    }

    fileprivate func write(_ row: Row, to json: inout JSONWriter) {
        switch value {
        case .text(let read): json.string(read(row))
        case .optionalText(let read): if read(row).isEmpty { json.null() } else { json.string(read(row)) }
        case .list(let read): json.array(of: read(row)) { $0.string($1) }
        case .count(let read): json.integer(read(row))
        case .flag(let read): json.bool(read(row))
        case .cost(let read): json.dollars(read(row))
        }
    }

    fileprivate func cell(_ row: Row) -> String {
        switch value {
        case .text(let read), .optionalText(let read): Self.escaped(read(row))
        case .list(let read): Self.escaped(read(row).joined(separator: ","))
        case .count, .flag, .cost:
            String(decoding: JSONWriter.document(capacity: 24) { write(row, to: &$0) }, as: UTF8.self)
        }
    }

    /// Whether a spreadsheet would read the text as a number, a date, a time or a truth value.
    private static func looksLikeValue(_ text: String) -> Bool {
        let lowercase = text.lowercased()
        if lowercase == "true" || lowercase == "false" { return true }
        let parts = lowercase.utf8.split(separator: UInt8(ascii: "e"), maxSplits: 1, omittingEmptySubsequences: false)
        return parts.allSatisfy { part in !part.isEmpty && part.allSatisfy { "0123456789.,:/+-".utf8.contains($0) } }
    }

    /// Quotes as in RFC 4180, and keeps a spreadsheet from running the text as a formula or converting it.
    private static func escaped(_ text: String) -> String {
        let isFormula = text.utf8.first.map { "=+-@\t\r\n".utf8.contains($0) } == true
        let inert = isFormula || looksLikeValue(text) ? "'" + text : text
        guard inert.utf8.contains(where: { "\",;\r\n".utf8.contains($0) }) else { return inert }
        return "\"" + inert.unicodeScalars.map { $0 == "\"" ? "\"\"" : String($0) }.joined() + "\""
    }
}

struct UsageTable<Row>: Sendable {
    let columns: [UsageColumn<Row>]

    var properties: [String: JSONValue] { Dictionary(uniqueKeysWithValues: columns.map { ($0.name, $0.schema) }) }
    var csvHeader: String { columns.map(\.name).joined(separator: ",") + "\r\n" }

    func csv(_ rows: [Row]) -> String {
        rows.map { row in columns.map { $0.cell(row) }.joined(separator: ",") + "\r\n" }.joined()
    }

    func write(_ row: Row, to json: inout JSONWriter) {
        json.object { json in
            for column in columns {
                json.name(column.name)
                column.write(row, to: &json)
            }
        }
    }

    private static func amounts(_ read: @escaping @Sendable (Row) -> UsageAmounts) -> [UsageColumn<Row>] {
        [
            .init("input_tokens", .count { read($0).inputTokens }),
            .init("output_tokens", .count { read($0).outputTokens }),
            .init("cached_input_tokens", .count { read($0).cachedInputTokens }),
            .init("cache_write_tokens", .count { read($0).cacheWriteTokens }),
            .init("reasoning_tokens", .count { read($0).reasoningTokens }),
            .init("cost_usd", .cost { MicroUSD(read($0).costMicroUSD, remainder: read($0).costRemainder) }),
        ]
    }

    private static func audio(_ read: @escaping @Sendable (Row) -> UsageAmounts) -> [UsageColumn<Row>] {
        [
            .init("audio_input_tokens", .count { read($0).audioInputTokens }),
            .init("audio_output_tokens", .count { read($0).audioOutputTokens }),
        ]
    }
}

extension UsageTable<UsageGroup> {
    static var totals: Self {
        let counts: [UsageColumn<Row>] = [
            .init("calls", .count { $0.calls }), .init("failed_calls", .count { $0.failedCalls }),
        ]
        let accuracy: [UsageColumn<Row>] = [
            .init("estimated_calls", .count { $0.amounts.estimatedCalls }),
            .init(
                "estimated_cost_usd",
                .cost { MicroUSD($0.amounts.estimatedMicroUSD, remainder: $0.amounts.estimatedRemainder) }),
            .init("unpriced_calls", .count { $0.amounts.unpricedCalls }),
        ]
        let released = counts + amounts { $0.amounts }
        return Self(columns: released + accuracy + audio { $0.amounts })
    }

    static func groups(by grouping: UsageGrouping) -> Self {
        let name = UsageColumn<Row>(grouping.name, .optionalText { $0.name ?? "" })
        return Self(columns: [name] + totals.columns)
    }
}

extension UsageTable<UsageCall> {
    static var calls: Self {
        let attributes: [UsageColumn<Row>] = [
            .init("ended_at", .text { $0.position.ended.rfc3339 }),
            .init("user", .text { $0.series.user }),
            .init("key", .optionalText { $0.series.key }),
            .init("team", .optionalText { $0.series.team }),
            .init("task_id", .optionalText { $0.taskID ?? "" }),
            .init("agent", .optionalText { $0.series.agent }),
            .init("tags", .list { $0.series.tags }),
            .init("model", .text { $0.series.model }),
            .init("provider", .text { $0.series.provider }),
            .init("status", .text { $0.series.status }),
            .init("latency_ms", .count { $0.latencyMilliseconds }),
        ]
        // New columns go last, because programs may read the CSV form by position.
        let details: [UsageColumn<Row>] = [
            .init("version", .optionalText { $0.series.version }),
            .init("estimated", .flag { $0.amounts.estimatedCalls > 0 }),
            .init("priced", .flag { $0.amounts.unpricedCalls == 0 }),
            .init("service_tier", .optionalText { $0.serviceTier }),
            .init("provider_request_id", .optionalText { $0.providerRequestID }),
        ]
        let released = attributes + amounts { $0.amounts }
        return Self(columns: released + details + audio { $0.amounts })
    }
}
