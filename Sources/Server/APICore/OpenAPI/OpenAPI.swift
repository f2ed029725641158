import Access
import HTTPTypes
package import JSON
import Synchronization

/// The OpenAPI 3.1 document, made from the route table.
struct OpenAPI: Sendable {
    static let path = "/openapi.json"

    let version: String
    /// Sorted by name.
    let schemas: [NamedSchema]
    let parameterDescriptions: [ParameterDescription]

    /// - Precondition: no two schemas have the same name.
    init(version: String, groups: [any RouteGroup]) {
        self.version = version
        schemas = (Schemas.common + groups.flatMap { $0.schemas }).sorted { $0.name < $1.name }
        parameterDescriptions = Self.commonHeaders + groups.flatMap { $0.parameters }
        for (first, second) in zip(schemas, schemas.dropFirst()) {
            precondition(first.name != second.name, "the schema \(first.name) is declared twice")
        }
    }

    /// The table with the routes that serve the document, to programs and to people; it describes these too.
    func completed(_ routes: [Route]) -> [Route] {
        var own = Route(
            method: .get, path: Self.path, access: .needs(.readContract), operation: "openapi",
            auditAction: "contract.read",
            summary: "Get this OpenAPI document.", headers: ["If-None-Match"], responses: [.init(200, "OpenAPI 3.1.")],
            handler: { _ in .json([]) })
        var readable = Route(
            method: .get, path: Self.pagePath, access: .needs(.readContract), operation: "read_contract",
            summary: "Get the API reference as HTML.", responses: [.init(200, "The page.")],
            handler: { _ in .json([]) })
        let all = routes + [own, readable]
        // Most nodes are never asked for the document, so it is written at the first request.
        let cache = AnswerCache()
        own.handler = { _ in cache.answer { Answer.json(document(all)).taggedByContent() } }
        readable.handler = { _ in page(all) }
        return routes + [own, readable]
    }

    func document(_ routes: [Route]) -> [UInt8] {
        JSONWriter.document(capacity: 1 << 16) { json in
            json.object { json in
                json.field("openapi", "3.1.0")
                json.field(
                    "info",
                    object: { json in
                        json.field("title", "AMAS")
                        json.field("version", version)
                        json.field("description", Self.strings)
                    })
                json.field("paths", object: { paths(routes, &$0) })
                json.field("components", object: components)
            }
        }
    }

    /// What JSON Schema has no words for.
    private static let strings =
        """
        Strings must not contain U+0000, except under /v1. maxLength counts UTF-8 bytes, except for a new password and a task's title \
        and description, where it counts characters.
        """

    private func components(_ json: inout JSONWriter) {
        json.field(
            "securitySchemes",
            object: { json in
                json.field(
                    "key",
                    object: { json in
                        json.field("type", "http")
                        json.field("scheme", "bearer")
                    })
            })
        json.field(
            "responses",
            object: { json in
                for (status, description) in Self.commonResponses {
                    json.name(String(status))
                    json.object { json in
                        json.field("description", description)
                        if status >= 400 { content("Problem", type: "application/problem+json", &json) }
                    }
                }
            })
        json.field(
            "schemas",
            object: { json in
                for (name, schema) in schemas {
                    json.name(name)
                    json.value(schema)
                }
            })
    }

    /// What a status means wherever it comes.
    static let commonResponses: [(status: Int, description: String)] = {
        var responses = [(status: 304, description: "Not modified.")]
        for (status, codes) in Dictionary(grouping: ProblemCode.allCases, by: \.status).sorted(by: { $0.key < $1.key })
        {
            let meanings = codes.map { "\($0.rawValue): \($0.title)." }
            responses.append((status, meanings.joined(separator: " ")))
        }
        return responses
    }()

    private func paths(_ routes: [Route], _ json: inout JSONWriter) {
        var described: Set<String> = []
        for path in routes.map(\.path) where described.insert(path).inserted {
            json.name(path.replacing("*}", with: "}"))
            json.object { json in
                for route in routes where route.path == path {
                    json.name(route.method.rawValue.lowercased())
                    json.object { operation(route, &$0) }
                }
            }
        }
    }

    private func operation(_ route: Route, _ json: inout JSONWriter) {
        json.field("operationId", route.operation)
        json.field("summary", route.summary)
        if route.deprecation != nil { json.field("deprecated", true) }
        json.name("security")
        json.array { json in
            guard !route.access.permissions.isEmpty else { return }
            json.object { $0.field("key", strings: [String]()) }
        }
        let permissions = route.access.permissions.map(\.rawValue)
        if !permissions.isEmpty { json.field("x-permission", permissions.joined(separator: " or ")) }
        if route.tokenHandler != nil { json.field("x-conversation-token", true) }
        json.field("parameters", array: { parameters(route, &$0) })
        if case .json(let schema, let isOptional) = route.body {
            json.field(
                "requestBody",
                object: { json in
                    json.field("required", !isOptional)
                    content(schema, type: "application/json", &json)
                })
        }
        if case .stream(let mayBeEmpty) = route.body {
            let bytes: JSONValue = ["type": "string", "format": "binary", "minLength": mayBeEmpty ? 0 : 1]
            json.name("requestBody")
            json.value([
                "required": .bool(!mayBeEmpty),
                "content": ["application/octet-stream": ["schema": bytes]],
            ])
        }
        json.field(
            "responses",
            object: { json in
                for response in route.responses {
                    json.name(String(response.status))
                    json.object { json in
                        json.field("description", response.description)
                        if let schema = response.schema {
                            content(
                                schema, type: response.status < 400 ? "application/json" : "application/problem+json",
                                streams: response.streams, &json)
                        }
                    }
                }
                for status in route.commonStatuses {
                    json.name(String(status))
                    json.object { $0.field("$ref", "#/components/responses/\(status)") }
                }
            })
    }

    private func content(_ schema: String, type: String, streams: Bool = false, _ json: inout JSONWriter) {
        json.field(
            "content",
            object: { json in
                // An error in another protocol's form; the faults of every request remain problems.
                let isForeign = type == "application/problem+json" && schema != "Problem"
                if isForeign {
                    json.name(type)
                    json.value(["schema": Schemas.reference("Problem")])
                }
                json.name(isForeign ? "application/json" : type)
                json.object { $0.field("schema", object: { $0.field("$ref", "#/components/schemas/\(schema)") }) }
                guard streams else { return }
                json.name("text/event-stream")
                json.object { json in
                    json.name("schema")
                    json.value(Schemas.sentEvent)
                }
            })
    }
}

extension JSONWriter {
    /// Members in the order of their names.
    package mutating func value(_ value: JSONValue) {
        switch value {
        case .null: null()
        case .bool(let flag): bool(flag)
        case .integer(let number): integer(number)
        case .number(let number): self.number(number)
        case .string(let text): string(text)
        case .array(let elements): array(of: elements) { $0.value($1) }
        case .object(let members):
            object { json in
                for (name, member) in members.dictionary.sorted(by: { $0.key < $1.key }) {
                    json.name(name)
                    json.value(member)
                }
            }
        }
    }
}

private final class AnswerCache: Sendable {
    private let cached = Mutex<Answer?>(nil)

    func answer(orCreate create: () -> Answer) -> Answer {
        if let answer = cached.withLock({ $0 }) { return answer }
        let answer = create()
        cached.withLock { $0 = answer }
        return answer
    }
}
