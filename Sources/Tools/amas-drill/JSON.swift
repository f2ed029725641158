import Foundation

/// JSON with `snake_case` keys, as the API and the reports have it.
enum JSON {
    static func decode<Value: Decodable>(_ type: Value.Type, from data: Data) throws -> Value {
        let decoder = JSONDecoder()
        decoder.keyDecodingStrategy = .convertFromSnakeCase
        return try decoder.decode(type, from: data)
    }

    static func read<Value: Decodable>(_ type: Value.Type, from file: String) throws -> Value {
        try decode(type, from: Data(contentsOf: URL(fileURLWithPath: file)))
    }

    /// One line, with its end.
    static func line(_ value: some Encodable) throws -> String {
        let encoder = JSONEncoder()
        encoder.keyEncodingStrategy = .convertToSnakeCase
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return String(decoding: try encoder.encode(value), as: UTF8.self) + "\n"
    }

    /// Replaces the file in one step, with one value a line.
    static func write(lines values: [some Encodable & Sendable], to file: String) throws {
        try values.map { try line($0) }.joined().write(toFile: file, atomically: true, encoding: .utf8)
    }
}
