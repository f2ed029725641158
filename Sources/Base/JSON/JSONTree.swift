/// A tree that ``JSONParser`` can build. Each `range` is the value's position in the text.
protocol JSONTree {
    associatedtype Member

    init(scalar: JSONScalar, range: Range<Int>)
    init(elements: [Self], range: Range<Int>)
    init(members: [Member], range: Range<Int>)
    static func member(name: String, value: Self) -> Member
    static func name(of member: Member) -> String
}

/// A value that contains no other values.
enum JSONScalar {
    case null
    case bool(Bool)
    case integer(Int64)
    case number(Double)
    case string(String)
}

extension JSONNode: JSONTree {
    init(scalar: JSONScalar, range: Range<Int>) {
        let value: Value =
            switch scalar {
            case .null: .null
            case .bool(let flag): .bool(flag)
            case .integer(let number): .integer(number)
            case .number(let number): .number(number)
            case .string(let text): .string(text)
            }
        self.init(value: value, range: range)
    }

    init(elements: [JSONNode], range: Range<Int>) { self.init(value: .array(elements), range: range) }
    init(members: [JSONMember], range: Range<Int>) { self.init(value: .object(members), range: range) }
    static func member(name: String, value: JSONNode) -> JSONMember { JSONMember(name: name, value: value) }
    static func name(of member: JSONMember) -> String { member.name }
}

extension JSONValue: JSONTree {
    init(scalar: JSONScalar, range: Range<Int>) {
        switch scalar {
        case .null: self = .null
        case .bool(let flag): self = .bool(flag)
        case .integer(let number): self = .integer(number)
        case .number(let number): self = .number(number)
        case .string(let text): self = .string(text)
        }
    }

    init(elements: [JSONValue], range: Range<Int>) { self = .array(elements) }
    init(members: [JSONObject.Member], range: Range<Int>) { self = .object(JSONObject(members)) }
    static func member(name: String, value: JSONValue) -> JSONObject.Member { .init(name: name, value: value) }
    static func name(of member: JSONObject.Member) -> String { member.name }
}
