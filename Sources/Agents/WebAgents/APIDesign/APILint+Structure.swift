import AnalysisKit

// What the specification demands of every document, and references.
extension APILint {
    private static let incomplete = Rule(
        id: "api.structure.incomplete", severity: .medium, certainty: .measured, title: "A required part is missing",
        description: "The specification demands it; many tools refuse the document or guess.",
        remediation: "Add the parts that OpenAPI requires.")
    private static let unknown = Rule(
        id: "api.structure.unknown-member", severity: .medium, certainty: .measured,
        title: "A member that OpenAPI does not know",
        description:
            "Tools ignore it silently: it is misspelt, misplaced, or belongs to another version of OpenAPI.",
        remediation: "Correct the name or the place; what is your own begins with 'x-'.")
    private static let reference = Rule(
        id: "api.reference.unresolved", severity: .high, certainty: .measured, title: "A reference leads nowhere",
        description: "The referenced definition is missing for readers, generators and validators.",
        remediation: "Correct the reference, or add what it names.")
    private static let unused = Rule(
        id: "api.component.unused", severity: .low, certainty: .measured, title: "A component that nothing uses",
        description: "Readers take it for part of the API, and generators make code for it.",
        remediation: "Remove components that are not used, or refer to them.")

    /// The members of each kind of object, those of version 3.2 included.
    private static let members: [String: Set<String>] = [
        "document": [
            "openapi", "$self", "info", "jsonSchemaDialect", "servers", "paths", "webhooks", "components", "security",
            "tags",
            "externalDocs",
        ],
        "path": ["$ref", "summary", "description", "servers", "parameters", "query", "additionalOperations"],
        "operation": [
            "tags", "summary", "description", "externalDocs", "operationId", "parameters", "requestBody", "responses",
            "callbacks", "deprecated", "security", "servers",
        ],
        "parameter": [
            "name", "in", "description", "required", "deprecated", "allowEmptyValue", "style", "explode",
            "allowReserved",
            "schema", "example", "examples", "content",
        ],
        "body": ["description", "content", "required"],
        "response": ["summary", "description", "headers", "content", "links"],
        "content": [
            "schema", "itemSchema", "example", "examples", "encoding", "prefixEncoding", "itemEncoding",
        ],
    ]

    mutating func checkStructure() {
        let root = document.root
        checkMembers(of: root, as: "document", called: "the document")
        for name in ["title", "version"] where root["info"]?[name]?.text == nil {
            report(Self.incomplete, line: root.line(of: "info"), "info has no \(name)")
        }
        if root["paths"] == nil, root["webhooks"] == nil, root["components"] == nil || document.dialect == .openAPI30 {
            report(Self.incomplete, line: 1, "there are no paths")
        }
        for path in root["paths"]?.members ?? [] where !path.name.hasPrefix("x-") {
            guard let item = document.resolved(path.value) else { continue }
            let others = item.members.filter { !APIOperation.methods.contains($0.name) }
            checkMembers(of: DocumentNode(value: .mapping(others), line: item.line), as: "path", called: path.name)
        }
        for operation in document.operations { checkParts(of: operation) }
    }

    private mutating func checkParts(of operation: APIOperation) {
        checkMembers(of: operation.node, as: "operation", called: operation.name)
        for parameter in operation.parameters {
            let name = "parameter \(parameter.name)"
            checkMembers(of: parameter.node, as: "parameter", called: name)
            if parameter.schema == nil { report(Self.incomplete, line: parameter.node.line, "\(name) has no schema") }
        }
        if let body = operation.requestBody {
            checkMembers(of: body, as: "body", called: "body of \(operation.name)")
            checkContent(of: body, called: "body of \(operation.name)")
        }
        for response in operation.responses where !response.status.hasPrefix("x-") {
            let name = "\(operation.name) \(response.status)"
            checkMembers(of: response.node, as: "response", called: name)
            checkContent(of: response.node, called: name)
            if response.node["description"] == nil, response.node["summary"] == nil {
                report(Self.incomplete, line: response.line, "\(name) has no description")
            }
        }
    }

    private mutating func checkContent(of node: DocumentNode, called name: String) {
        for content in node["content"]?.members ?? [] {
            guard let value = document.resolved(content.value) else { continue }
            checkMembers(of: value, as: "content", called: "\(name) \(content.name)")
        }
    }

    private mutating func checkMembers(of node: DocumentNode, as kind: String, called name: String) {
        guard let known = Self.members[kind] else { return }
        for member in node.members where !known.contains(member.name) && !member.name.hasPrefix("x-") {
            report(Self.unknown, line: member.line, "'\(member.name)' in \(name)")
        }
    }

    // MARK: References

    mutating func checkReferences() throws(AgentError) {
        for reference in document.references where document.leadsNowhere(reference) {
            report(Self.reference, line: reference.line, "$ref: \(reference.text)")
        }
        // A document without operations is a library of components for others.
        guard !document.operations.isEmpty else { return }
        try interrupt.check()
        let used = usedComponents()
        var unused: [Place] = []
        for part in document.reusableParts where !used.contains(part.reference) {
            let section = part.reference.split(separator: "/").dropLast().last ?? ""
            // A part in another file is also used by that file's name.
            guard !section.hasPrefix("security"), !section.hasPrefix("x-"), part.member.value["$ref"] == nil,
                document.location(of: part.member.line).path == document.name
            else { continue }
            unused.append((String(part.reference.dropFirst(2)), part.member.line))
        }
        // Many unused components are generated, or published for clients to use.
        guard count("Components that are used", followed: document.reusableParts.count - unused.count, lacking: unused.count)
        else { return }
        for part in unused { group(Self.unused, line: part.line, part.name) }
    }

    /// What the paths lead to, directly or through other components.
    private func usedComponents() -> Set<String> {
        var next: [String: [String]] = [:]
        var waiting: [String] = []
        for reference in document.references {
            let length = reference.text.hasPrefix("#/components/") ? 4 : 3
            let component = reference.text.split(separator: "/").prefix(length).joined(separator: "/")
            if let owner = reference.owner {
                next[owner, default: []].append(component)
            } else {
                waiting.append(component)
            }
        }
        // Where a kind is told by a discriminator, the special forms refer to the general one and not the other way
        // round.
        for schema in document.reusableParts {
            for part in schema.member.value["allOf"]?.elements ?? [] {
                guard let parent = part["$ref"]?.string, document.target(of: part)?["discriminator"] != nil else {
                    continue
                }
                next[parent, default: []].append(schema.reference)
            }
        }
        var used: Set<String> = []
        while let name = waiting.popLast() {
            if used.insert(name).inserted { waiting += next[name] ?? [] }
        }
        return used
    }
}
