import AnalysisKit

/// Turns a Swagger 2.0 document into the shape of OpenAPI 3.0. Every value keeps its line, and references keep their text.
struct Swagger {
    private typealias Member = DocumentNode.Member

    /// The sections of reusable parts, with their names under `components`.
    static let sections: [String: String] = [
        "definitions": "schemas", "parameters": "parameters", "responses": "responses",
        "securityDefinitions": "securitySchemes",
    ]
    /// What a parameter outside the body says about its value.
    private static let schemaKeywords: Set<String> = [
        "type", "format", "items", "default", "maximum", "exclusiveMaximum", "minimum", "exclusiveMinimum", "maxLength",
        "minLength", "pattern", "maxItems", "minItems", "uniqueItems", "enum", "multipleOf",
    ]

    private let root: DocumentNode
    private let targets: [String: DocumentNode]

    init(_ root: DocumentNode, targets: [String: DocumentNode]) {
        self.root = root
        self.targets = targets
    }

    /// The changes that need no other part of the document: those of schemas and of parameters.
    static func upgraded(_ node: DocumentNode, as kind: APIDocumentWalk.Kind) -> DocumentNode {
        guard case .mapping(var members) = node.value else { return node }
        if kind == .schema || kind == .schemaPart {
            for index in members.indices where members[index].name == "x-nullable" { members[index].name = "nullable" }
            if node["type"]?.string == "file" {
                members.removeAll { $0.name == "type" || $0.name == "format" }
                members += [text("type", "string", line: node.line), text("format", "binary", line: node.line)]
            }
        } else if kind == .object, node["schema"] == nil, node["type"] != nil, node["type"]?.string != "apiKey",
            ["path", "query", "header", "formData"].contains(node["in"]?.string)
        {
            let schema: [Member] = members.filter { schemaKeywords.contains($0.name) }
            members.removeAll { schemaKeywords.contains($0.name) || $0.name == "collectionFormat" }
            members.append(mapping("schema", schema, line: node.line))
        }
        return DocumentNode(value: .mapping(members), line: node.line)
    }

    var document: DocumentNode {
        let moved: Set<String> = ["swagger", "host", "basePath", "schemes", "consumes", "produces", "paths"]
        var members: [Member] = root.members.filter { !moved.contains($0.name) && Self.sections[$0.name] == nil }
        let components: [Member] = root.members.compactMap { section in
            Self.sections[section.name].map { Member(name: $0, line: section.line, value: section.value) }
        }
        members += [Self.mapping("components", components, line: root.line), servers]
        if let paths = root["paths"] {
            members.append(Self.mapping("paths", paths.members.map(path), line: root.line(of: "paths")))
        }
        return DocumentNode(value: .mapping(members), line: root.line)
    }

    private var servers: Member {
        let base: String = root["basePath"]?.text ?? ""
        let line: Int = root.line(of: "schemes")
        // Without schemes, the API uses the one that the document was fetched with.
        let schemes: [String] = (root["schemes"]?.elements ?? []).compactMap(\.text).filter { $0.hasPrefix("http") }
        let absolute: [String] =
            root["host"]?.text.map { host in schemes.sorted(by: >).map { "\($0)://\(host)\(base)" } } ?? []
        let urls: [String] = absolute.isEmpty && !base.isEmpty ? [base] : absolute
        let list: [DocumentNode] = urls.map {
            DocumentNode(value: .mapping([Self.text("url", $0, line: line)]), line: line)
        }
        return Member(name: "servers", line: line, value: DocumentNode(value: .sequence(list), line: line))
    }

    private func path(_ path: Member) -> Member {
        let item: DocumentNode = resolved(path.value)
        let members: [Member] = item.members.map { member in
            if member.name == "parameters" { return withoutBody(member) }
            guard APIOperation.methods.contains(member.name) else { return member }
            return operation(member, inherited: item["parameters"]?.elements ?? [])
        }
        return Self.mapping(path.name, members, line: path.line)
    }

    private func operation(_ operation: Member, inherited: [DocumentNode]) -> Member {
        let node: DocumentNode = operation.value
        var members: [Member] = node.members.compactMap { member in
            switch member.name {
            case "consumes", "produces", "schemes": nil
            case "parameters": withoutBody(member)
            case "responses":
                Self.mapping(member.name, member.value.members.map { response($0, of: node) }, line: member.line)
            default: member
            }
        }
        let parameters: [DocumentNode] = ((node["parameters"]?.elements ?? []) + inherited).map(resolved)
        if let body = body(parameters, of: node) { members.append(body) }
        return Self.mapping(operation.name, members, line: operation.line)
    }

    private func withoutBody(_ parameters: Member) -> Member {
        var rest: Member = parameters
        rest.value.value = .sequence(
            parameters.value.elements.filter { !["body", "formData"].contains(resolved($0)["in"]?.string) })
        return rest
    }

    private func body(_ parameters: [DocumentNode], of operation: DocumentNode) -> Member? {
        let types: [String] = mediaTypes("consumes", of: operation)
        if let body = parameters.first(where: { $0["in"]?.string == "body" }) {
            let kept: [Member] = body.members.filter { ["description", "required"].contains($0.name) }
            let schema: [Member] = body.members.filter { $0.name == "schema" }
            let content: [Member] = types.map { Self.mapping($0, schema, line: body.line) }
            return Self.mapping(
                "requestBody", kept + [Self.mapping("content", content, line: body.line)], line: body.line)
        }
        let fields: [DocumentNode] = parameters.filter { $0["in"]?.string == "formData" }
        guard let line = fields.first?.line else { return nil }
        let properties: [Member] = fields.map {
            Self.mapping($0["name"]?.text ?? "", $0["schema"]?.members ?? [], line: $0.line)
        }
        let required: [DocumentNode] = fields.filter { $0["required"]?.bool == true }.compactMap { $0["name"] }
        let schema: [Member] = [
            Self.text("type", "object", line: line), Self.mapping("properties", properties, line: line),
            Member(name: "required", line: line, value: DocumentNode(value: .sequence(required), line: line)),
        ]
        let type: String = types.first { $0.contains("form") } ?? "application/x-www-form-urlencoded"
        let content: Member = Self.mapping(type, [Self.mapping("schema", schema, line: line)], line: line)
        let isRequired: Member = Member(
            name: "required", line: line, value: DocumentNode(value: .bool(!required.isEmpty), line: line))
        return Self.mapping("requestBody", [isRequired, Self.mapping("content", [content], line: line)], line: line)
    }

    private func response(_ response: Member, of operation: DocumentNode) -> Member {
        let node: DocumentNode = resolved(response.value)
        var members: [Member] = node.members.filter { !["schema", "examples"].contains($0.name) }
        if let schema = node.members.first(where: { $0.name == "schema" }) {
            let content: [Member] = mediaTypes("produces", of: operation).map { type in
                let example: [Member] =
                    node["examples"]?[type].map { [Member(name: "example", line: $0.line, value: $0)] } ?? []
                return Self.mapping(type, [schema] + example, line: schema.line)
            }
            members.append(Self.mapping("content", content, line: schema.line))
        }
        return Self.mapping(response.name, members, line: response.line)
    }

    private func mediaTypes(_ name: String, of operation: DocumentNode) -> [String] {
        // The list is repeated for every response.
        let listed: [String] = ((operation[name] ?? root[name])?.elements.prefix(16) ?? []).compactMap(\.text)
        return listed.isEmpty ? ["application/json"] : listed
    }

    /// The reference itself where it leads nowhere.
    private func resolved(_ node: DocumentNode) -> DocumentNode { APIDocument.resolved(node, in: targets) ?? node }

    private static func mapping(_ name: String, _ members: [Member], line: Int) -> Member {
        Member(name: name, line: line, value: DocumentNode(value: .mapping(members), line: line))
    }

    private static func text(_ name: String, _ text: String, line: Int) -> Member {
        Member(name: name, line: line, value: DocumentNode(value: .string(text), line: line))
    }
}
