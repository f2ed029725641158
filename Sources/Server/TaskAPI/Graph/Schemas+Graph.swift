import APICore
import APISupport
import Graph
import JSON

extension Schemas {
    static let graph: [NamedSchema] = [
        (
            "GraphQueries",
            record([
                "neo4j": record([
                    "state": word(GraphStatus.State.allCases.map(\.rawValue)), "detail": nullable(string),
                    "lag_seconds": number,
                ]),
                "queries": list(of: record(["name": graphQuery, "summary": string, "parameters": graphParameters])),
            ])
        ),
        (
            "GraphResult",
            record([
                "query": graphQuery, "source": word(GraphSource.allCases.map(\.rawValue)),
                "truncated": ["type": "boolean", "description": "A limit has left something out."],
                "from": nullable(time), "to": nullable(time),
                "summary": ["type": "object", "additionalProperties": nullable(number)],
                "columns": list(of: record(["name": string, "type": word(GraphColumnType.allCases.map(\.rawValue))])),
                "rows": list(of: ["type": "object", "description": "One property for each column."]),
                "nodes": list(of: graphNode),
                "edges": list(of: record(["from": string, "to": string, "type": string, "weight": nullable(integer)])),
            ])
        ),
    ]

    private static let graphQuery = word(GraphQuery.allCases.map(\.rawValue))

    private static let graphParameters = list(
        of: record(["name": string, "description": string, "required": boolean, "schema": ["type": "object"]]))

    private static let graphNode = record([
        "id": string, "kind": word(GraphNodeKind.allCases.map(\.rawValue)), "name": string, "label": string,
        "status": nullable(string),
    ])
}

extension GraphParameter {
    static let textCharacters = 128

    var schema: JSONValue {
        func schema(_ base: JSONValue, default value: JSONValue) -> JSONValue {
            JSONValue(members: (base.objectValue ?? [:]).merging(["default": value]) { $1 })
        }
        return switch kind {
        case .text: Schemas.text(1...Self.textCharacters)
        case .time: Schemas.time
        case .integer(let range, let number): schema(Schemas.whole(range), default: .integer(Int64(number)))
        case .word(let words): schema(Schemas.word(words), default: .string(words[0]))
        }
    }
}

extension GraphQuery {
    var json: JSONValue {
        let parameters = parameters.map { parameter -> JSONValue in
            [
                "name": .string(parameter.rawValue), "description": .string(parameter.description),
                "required": .bool(requiredParameters.contains(parameter)), "schema": parameter.schema,
            ]
        }
        return ["name": .string(rawValue), "summary": .string(summary), "parameters": .array(parameters)]
    }
}
