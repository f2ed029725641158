import ClusterState
import Postgres
import SwiftProtobuf

/// How an example maps to a row of `ml_training_data`, apart from its number.
enum ExampleColumns {
    typealias Field<Value> = any WritableKeyPath<ExampleRecord, Value> & Sendable

    private static let kinds: [ExampleKindCode: String] = [
        .completed: "completed", .failed: "failed", .timedOut: "timed_out", .feedback: "feedback",
        .agentChanged: "agent_changed",
    ]
    private static let texts: [(name: String, field: Field<String>)] = [
        ("tenant", \.tenant), ("task_id", \.taskID), ("task_type", \.taskType), ("agent", \.agent),
        ("created_by", \.createdBy), ("provider", \.conditions.provider),
    ]
    private static let longs: [(name: String, field: Field<UInt64>)] = [
        ("revision", \.revision), ("input_bytes", \.conditions.inputBytes),
        ("duration_microseconds", \.durationMicroseconds), ("tokens", \.tokens), ("cost_micro_usd", \.costMicroUsd),
    ]
    private static let shorts: [(name: String, field: Field<UInt32>)] = [
        ("load_permille", \.conditions.loadPermille), ("open_breakers_permille", \.conditions.openBreakersPermille),
        ("step", \.step), ("plan_steps", \.planSteps), ("description_bytes", \.descriptionBytes),
        ("priority", \.priority),
    ]
    private static let times: [(name: String, field: Field<UInt64>)] = [
        ("arrived_at", \.arrivedWall), ("recorded_at", \.recordedWall),
    ]

    /// SQL for a `timestamptz` from microseconds since 1970.
    static func time(_ microseconds: String) -> String {
        "timestamptz 'epoch' + \(microseconds) * interval '1 microsecond'"
    }

    /// - Parameter condition: writes the condition under which rows are inserted.
    static func insertion(of examples: [NumberedExample], where condition: (inout BoundSQL) -> String)
        -> PostgresStatement
    {
        var sql = BoundSQL()
        var columns: [(name: String, array: String, value: String)] = []
        func addText(_ name: String, _ value: (ExampleRecord) -> String) {
            columns.append((name, sql.bind(.textArray(examples.map { value($0.record).storable })) + "::text[]", name))
        }
        func add(_ name: String, as expression: String? = nil, _ value: (NumberedExample) -> Int64) {
            columns.append((name, sql.bind(.int8Array(examples.map(value))) + "::bigint[]", expression ?? name))
        }
        add("number") { Int64(clamping: $0.number) }
        addText("kind") { kinds[$0.kindCode] ?? "" }
        for (name, field) in texts { addText(name) { $0[keyPath: field] } }
        for (name, field) in longs { add(name) { Int64(clamping: $0.record[keyPath: field]) } }
        for (name, field) in shorts { add(name) { Int64($0.record[keyPath: field]) } }
        for (name, field) in times { add(name, as: time(name)) { Int64(clamping: $0.record[keyPath: field]) } }
        add("score_ppm", as: "nullif(score_ppm, -1)") { $0.record.hasScorePpm ? Int64($0.record.scorePpm) : -1 }
        add("previous_ppm", as: "nullif(previous_ppm, -1)") {
            $0.record.hasPreviousPpm ? Int64($0.record.previousPpm) : -1
        }
        let (names, condition) = (columns.map(\.name).joined(separator: ", "), condition(&sql))
        return PostgresStatement(
            """
            INSERT INTO ml_training_data (\(names)) SELECT \(columns.map(\.value).joined(separator: ", "))
            FROM unnest(\(columns.map(\.array).joined(separator: ", "))) AS examples (\(names))
            WHERE \(condition) ON CONFLICT DO NOTHING
            """, sql.values)
    }

    static func example(_ row: PostgresRow) throws(PostgresError) -> ExampleRecord {
        var example = ExampleRecord()
        let kind: String = try row.decode("kind")
        example.kindCode = kinds.first { $0.value == kind }?.key ?? .unspecified
        for (name, field) in texts { example[keyPath: field] = try row.decode(name) }
        for (name, field) in longs { example[keyPath: field] = try row.unsigned(name) }
        for (name, field) in shorts { example[keyPath: field] = try row.unsigned(name) }
        for (name, field) in times {
            example[keyPath: field] = UInt64(
                clamping: try row.decode(name, as: PostgresTimestamp.self).microsecondsSinceUnixEpoch)
        }
        if let score: UInt32 = try row.optional("score_ppm") { example.scorePpm = score }
        if let previous: UInt32 = try row.optional("previous_ppm") { example.previousPpm = previous }
        return example
    }
}
