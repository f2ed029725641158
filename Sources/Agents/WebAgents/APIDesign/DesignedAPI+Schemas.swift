import AgentRuntime
import JSON

// Schemas of the resources, with an example of each.
extension DesignedAPI {
    func schemas(of resource: ResourceRequirement) -> [(name: String, value: JSONValue)] {
        let many = resource.many.joined(separator: " ")
        let required = ["id", "created_at", "updated_at"] + resource.fields.filter(\.isRequired).map(\.name)
        let moment: JSONValue = [
            "type": "string", "format": "date-time", "readOnly": true, "description": "Set by the server.",
        ]
        let own: [(name: String, value: JSONValue)] = [
            ("id", ["type": "string", "format": "uuid", "readOnly": true, "description": "Given by the server."]),
            ("created_at", moment), ("updated_at", moment),
        ]
        let time = JSONValue.string(StringFormat.moment.example)
        let ownExample: [(name: String, value: JSONValue)] = [
            ("id", .string(StringFormat.uuid.example)), ("created_at", time), ("updated_at", time),
        ]
        let fields = resource.fields.map { (name: $0.name, value: $0.schema) }
        let examples = resource.fields.map { (name: $0.name, value: $0.example) }
        return [
            (
                resource.typeName,
                [
                    "type": "object", "required": .array(required.map { .string($0) }),
                    "properties": JSONValue(pairs: own + fields),
                    "examples": [JSONValue(pairs: ownExample + examples)],
                ]
            ),
            (
                "\(resource.typeName)List",
                [
                    "type": "object", "required": ["items"],
                    "properties": [
                        "items": [
                            "type": "array", "maxItems": 100, "description": "The \(many) of this page.",
                            "items": ["$ref": "#/components/schemas/\(resource.typeName)"],
                        ],
                        "next_cursor": [
                            "type": "string", "description": "For the next page; missing on the last one.",
                        ],
                    ],
                ]
            ),
        ]
    }
}

extension ResourceRequirement {
    var title: String { many.joined(separator: " ").capitalisedFirst }
    var typeName: String { ResourceWords.pascal(one) }
    var idName: String { one.joined(separator: "_") + "_id" }
}

extension ResourceRequirement.Field {
    var schema: JSONValue {
        let value: JSONValue =
            isList ? ["type": "array", "maxItems": 100, "items": JSONValue(pairs: single)] : JSONValue(pairs: single)
        guard let text = description ?? reference, case .object(let object) = value else { return value }
        return .object(JSONObject(object.members + [JSONObject.Member(name: "description", value: .string(text))]))
    }

    private var reference: String? {
        guard case .reference(let thing) = kind else { return nil }
        return isList
            ? "The ids of \(ResourceWords.plural(ResourceWords.split(thing)).joined(separator: " "))."
            : "The id of \(ResourceWords.article(thing)) \(thing)."
    }

    private var single: [(name: String, value: JSONValue)] {
        switch kind {
        case .string: [("type", "string"), ("maxLength", 200)]
        case .text: [("type", "string"), ("maxLength", 10_000)]
        case .integer: [("type", "integer"), ("format", "int64")]
        case .number: [("type", "number")]
        case .boolean: [("type", "boolean")]
        case .format(.uri): [("type", "string"), ("format", "uri"), ("maxLength", 2_000)]
        case .format(let format): [("type", "string"), ("format", .string(format.rawValue))]
        case .oneOf(let words): [("type", "string"), ("enum", .array(words.map { .string($0) }))]
        case .reference: [("type", "string"), ("format", "uuid")]
        }
    }

    var example: JSONValue {
        let value: JSONValue =
            switch kind {
            case .string, .text: .string("Example")
            case .integer: 1
            case .number: .number(12.5)
            case .boolean: true
            case .format(let format): .string(format.example)
            case .oneOf(let words): .string(words.first ?? "")
            case .reference: .string(StringFormat.uuid.example)
            }
        return isList ? [value] : value
    }
}

extension ResourceWords {
    static func pascal(_ words: [String]) -> String { words.map(\.capitalisedFirst).joined() }

    static func article(_ word: String) -> String {
        // What is written with a vowel and spoken with a consonant.
        let isSpokenOtherwise = ["us", "uni", "eu", "one"].contains(where: word.hasPrefix)
        return !isSpokenOtherwise && (word.first.map("aeiou".contains) ?? false) ? "an" : "a"
    }
}
