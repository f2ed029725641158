/// Reads a JSON text into values that know their position in it.
public enum JSONReader {
    public static func read(_ text: [UInt8], limits: JSONLimits = JSONLimits()) throws(JSONError) -> JSONNode {
        try JSONParser.read(text, limits: limits)
    }
}

extension JSONValue {
    /// One JSON text (RFC 8259) with white space around it. Nil for anything else, and past the depth of ``JSONLimits/lenient``.
    ///
    /// An answer must not be lost for one character: bytes that are no UTF-8 and halves of surrogate pairs, which
    /// vendors send when they cut a text between them, become U+FFFD. Of two members with one name the last holds.
    public static func read(_ bytes: [UInt8]) -> JSONValue? {
        try? JSONParser<JSONValue>.read(bytes, limits: .lenient)
    }

    /// The value without its positions.
    public init(_ node: JSONNode) {
        switch node.value {
        case .null: self = .null
        case .bool(let flag): self = .bool(flag)
        case .integer(let number): self = .integer(number)
        case .number(let number): self = .number(number)
        case .string(let text): self = .string(text)
        case .array(let elements): self = .array(elements.map { JSONValue($0) })
        case .object(let members):
            self = .object(JSONObject(members.map { JSONObject.Member(name: $0.name, value: JSONValue($0.value)) }))
        }
    }
}
