/// A PackStream value: a parameter of a statement, or a field of a record.
public enum BoltValue: Sendable, Equatable {
    case null
    case bool(Bool)
    case integer(Int64)
    case float(Double)
    case string(String)
    case bytes([UInt8])
    case list([BoltValue])
    case map([String: BoltValue])
    /// A message, or a value such as a node or a date. It has at most 15 fields.
    case structure(tag: UInt8, fields: [BoltValue])

    public init(_ number: Int) { self = .integer(Int64(number)) }
    public init(_ number: Int64?) { self = number.map(Self.integer) ?? .null }
    public init(_ text: String?) { self = text.map(Self.string) ?? .null }
    public init(_ texts: [String]) { self = .list(texts.map(Self.string)) }

    public var integerValue: Int64? { if case .integer(let number) = self { number } else { nil } }
    public var stringValue: String? { if case .string(let text) = self { text } else { nil } }
    public var listValue: [BoltValue]? { if case .list(let items) = self { items } else { nil } }
}

extension BoltValue: ExpressibleByStringLiteral, ExpressibleByIntegerLiteral, ExpressibleByArrayLiteral,
    ExpressibleByDictionaryLiteral
{
    public init(stringLiteral text: String) { self = .string(text) }
    public init(integerLiteral number: Int64) { self = .integer(number) }
    public init(arrayLiteral items: BoltValue...) { self = .list(items) }
    public init(dictionaryLiteral entries: (String, BoltValue)...) { self = .map(Dictionary(entries) { $1 }) }
}

/// Cypher text with bound parameters.
public struct BoltStatement: Sendable {
    public var cypher: String
    public var parameters: [String: BoltValue]

    public init(_ cypher: String, _ parameters: [String: BoltValue] = [:]) {
        (self.cypher, self.parameters) = (cypher, parameters)
    }
}

/// The fields of one result row, in the order of the `RETURN` clause.
public typealias BoltRecord = [BoltValue]
