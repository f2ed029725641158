import Postgres

/// Passes many rows to one statement, as one array for each column.
struct RowSet {
    let columns: KeyValuePairs<String, PostgresValue.Element>

    /// A table named `r`, for a FROM clause.
    var source: String {
        let arrays: [String] = columns.enumerated().map { "$\($0 + 1)::\($1.value.rawValue)[]" }
        return "unnest(\(arrays.joined(separator: ", "))) AS r (\(columns.map(\.key).joined(separator: ", ")))"
    }

    func values(_ rows: [[PostgresValue]]) -> [PostgresValue] {
        precondition(rows.allSatisfy { $0.count == columns.count }, "a row has a value for each column")
        return columns.enumerated().map { place, column in .array(column.value, rows.map { $0[place] }) }
    }
}

extension PostgresValue {
    /// A text that PostgreSQL casts to `text[]`, because an array cannot hold arrays of different lengths.
    static func arrayLiteral(_ texts: [String]) -> PostgresValue {
        let (quote, backslash): (UInt8, UInt8) = (UInt8(ascii: "\""), UInt8(ascii: "\\"))
        guard !texts.isEmpty else { return .text("{}") }
        var bytes: [UInt8] = []
        bytes.reserveCapacity(texts.reduce(2) { $0 + $1.utf8.count + 3 })
        bytes.append(UInt8(ascii: "{"))
        for text in texts {
            if bytes.count > 1 { bytes.append(UInt8(ascii: ",")) }
            bytes.append(quote)
            for byte in text.storable.utf8 {
                if byte == quote || byte == backslash { bytes.append(backslash) }
                bytes.append(byte)
            }
            bytes.append(quote)
        }
        bytes.append(UInt8(ascii: "}"))
        return .text(String(decoding: bytes, as: UTF8.self))
    }
}
