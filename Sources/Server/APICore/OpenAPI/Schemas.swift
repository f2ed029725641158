package import JSON

/// Builds the JSON schemas of request and response bodies.
package enum Schemas {
    /// The schemas that any route may name.
    package static let common: [NamedSchema] = [
        ("Nothing", object([:], isClosed: true)), ("Problem", problem), ("Status", object(["status": string])),
    ]

    /// The default limits, which the schemas document.
    package static let limits = APILimits()

    package static let string: JSONValue = ["type": "string"]
    package static let filled: JSONValue = ["type": "string", "minLength": 1]
    /// A position in the log or among its events.
    package static let position = text(matching: #"^[0-9]+\.[0-9]+$"#, example: "0.0")
    package static let integer: JSONValue = ["type": "integer"]
    package static let positive: JSONValue = ["type": "integer", "minimum": 1]
    package static let number: JSONValue = ["type": "number"]
    package static let dollars = amount(upTo: limits.budgetUSD)
    package static let boolean: JSONValue = ["type": "boolean"]
    package static let time: JSONValue = ["type": "string", "format": "date-time"]
    package static let anything: JSONValue = [:]
    package static let share: JSONValue = ["type": ["number", "null"], "minimum": 0, "maximum": 1]

    package static func reference(_ name: String) -> JSONValue { ["$ref": .string("#/components/schemas/\(name)")] }

    package static func text(_ bytes: ClosedRange<Int>) -> JSONValue {
        [
            "type": "string", "minLength": .integer(Int64(bytes.lowerBound)),
            "maxLength": .integer(Int64(bytes.upperBound)),
        ]
    }

    package static func text(matching pattern: String, example: String) -> JSONValue {
        ["type": "string", "pattern": .string(pattern), "examples": [.string(example)]]
    }

    package static func whole(_ range: ClosedRange<Int>) -> JSONValue {
        ["type": "integer", "minimum": .integer(Int64(range.lowerBound)), "maximum": .integer(Int64(range.upperBound))]
    }

    /// A number above zero.
    package static func amount(upTo maximum: Double) -> JSONValue {
        ["type": "number", "exclusiveMinimum": 0, "maximum": .number(maximum)]
    }

    /// An array without duplicates.
    package static func set(of items: JSONValue, _ count: ClosedRange<Int>) -> JSONValue {
        [
            "type": "array", "items": items, "minItems": .integer(Int64(count.lowerBound)),
            "maxItems": .integer(Int64(count.upperBound)), "uniqueItems": true,
        ]
    }

    package static func list(of items: JSONValue) -> JSONValue { ["type": "array", "items": items] }

    package static func nullable(_ schema: JSONValue) -> JSONValue { ["anyOf": .array([schema, ["type": "null"]])] }

    /// - Parameter others: further keywords.
    package static func object(
        _ properties: [String: JSONValue], required: [String] = [], isClosed: Bool = false,
        others: [String: JSONValue] = [:]
    ) -> JSONValue {
        var schema = others
        schema["type"] = "object"
        schema["properties"] = JSONValue(members: properties)
        if !required.isEmpty { schema["required"] = .array(required.map { .string($0) }) }
        if isClosed { schema["additionalProperties"] = false }
        return JSONValue(members: schema)
    }

    /// An object that always has all these properties, and may have the optional ones.
    package static func record(_ properties: [String: JSONValue], optional: [String: JSONValue] = [:]) -> JSONValue {
        object(properties.merging(optional) { $1 }, required: properties.keys.sorted())
    }

    package static func word(_ known: [String]) -> JSONValue {
        ["type": "string", "enum": .array(known.map { .string($0) })]
    }

    package static func page(_ name: String, of schema: String) -> JSONValue {
        object(
            [name: list(of: reference(schema)), "total": integer, "next_cursor": nullable(string)],
            required: [name, "total", "next_cursor"])
    }

    package static func page(_ name: String, of items: JSONValue, _ others: [String: JSONValue] = [:]) -> JSONValue {
        record(others.merging([name: list(of: items), "total": integer, "next_cursor": nullable(string)]) { $1 })
    }

    /// One server-sent event.
    static let sentEvent = object(["event": string, "id": string, "data": string], required: ["data"])

    private static let problem = object(
        [
            "type": string, "title": string, "status": integer, "detail": string, "instance": string,
            "request_id": string, "errors": list(of: record(["field": string, "message": string])),
            "error": [
                "type": "object", "description": "Only under /v1, for OpenAI API clients.",
                "properties": ["message": string, "type": string, "code": string, "param": nullable(string)],
            ],
        ], required: ["type", "title", "status", "request_id"])
}
