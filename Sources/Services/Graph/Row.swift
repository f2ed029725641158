import Bolt
import Postgres

/// A result row of either database, read from left to right. Times are microseconds since 1970.
struct Row {
    private var fields: ArraySlice<BoltValue>

    init(_ record: BoltRecord) { fields = record[...] }

    init(_ row: PostgresRow, columns: Int) throws(PostgresError) {
        fields = []
        for column in 0..<columns { fields.append(try row.decode(at: column, as: Field.self).value) }
    }

    mutating func text() throws -> String { try require(optionalText()) }
    mutating func integer() throws -> Int64 { try require(optionalInteger()) }
    mutating func optionalText() throws -> String? { try next(\.stringValue) }
    mutating func optionalInteger() throws -> Int64? { try next(\.integerValue) }
    mutating func integers() throws -> [Int64] { try (next(\.listValue) ?? []).map { try require($0.integerValue) } }

    /// Sorted, because Cypher does not order them.
    mutating func texts() throws -> [String] {
        try (next(\.listValue) ?? []).map { try require($0.stringValue) }.sorted()
    }

    private mutating func next<Value>(_ convert: (BoltValue) -> Value?) throws -> Value? {
        let field = try require(fields.popFirst())
        return field == .null ? nil : try require(convert(field))
    }

    private func require<Value>(_ value: Value?) throws -> Value {
        guard let value else { throw GraphFault.unexpectedResult }
        return value
    }
}

extension [Row] {
    init(_ rows: PostgresRows) throws(PostgresError) {
        let columns = rows.columns.count
        self = try rows.map { (row) throws(PostgresError) in try Row(row, columns: columns) }
    }

    func decoded<Value>(_ decode: (inout Row) throws -> Value) rethrows -> [Value] {
        try map { row in
            var row = row
            return try decode(&row)
        }
    }
}

private struct Field: PostgresDecodable {
    private static let (text, textArray, timestamp): (UInt32, UInt32, UInt32) = (25, 1009, 1184)

    let value: BoltValue

    init(postgresField field: PostgresField) throws(PostgresDecodingFailure) {
        switch field.postgresType {
        case _ where field.isNull: value = .null
        case Self.text: value = .string(try String(postgresField: field))
        case Self.textArray: value = BoltValue(try [String](postgresField: field))
        case Self.timestamp: value = .integer(try PostgresTimestamp(postgresField: field).microsecondsSinceUnixEpoch)
        default: value = .integer(try Int64(postgresField: field))
        }
    }
}
