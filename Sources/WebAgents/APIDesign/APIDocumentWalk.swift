import AnalysisKit

/// One pass over a file: finds schemas and references, and makes the references independent of the file they stand
/// in.
///
/// What a member's name means depends on where it stands: `properties` may be the name of a property, and an
/// example may hold a `$ref` that is only data. So the pass knows for each value of which kind it is.
struct APIDocumentWalk: Sendable {
    /// Of a value.
    private enum Kind {
        case object
        case schema
        /// One of `allOf`, `oneOf`, `anyOf` and the like.
        case schemaPart
        /// Members have names of the author's choice, and are objects or schemas.
        case objects
        case schemas
        /// Examples and other values that are not part of the description.
        case data
    }

    private static let kinds: [String: Kind] = [
        "schema": .schema, "items": .schema, "additionalProperties": .schema, "prefixItems": .schema,
        "propertyNames": .schema, "unevaluatedProperties": .schema, "unevaluatedItems": .schema, "contains": .schema,
        "allOf": .schemaPart, "anyOf": .schemaPart, "oneOf": .schemaPart, "not": .schemaPart, "if": .schemaPart,
        "then": .schemaPart, "else": .schemaPart, "dependentSchemas": .schemas,
        "properties": .schemas, "patternProperties": .schemas, "$defs": .schemas, "definitions": .schemas,
        "schemas": .schemas, "paths": .objects, "webhooks": .objects, "pathItems": .objects, "responses": .objects,
        "parameters": .objects, "requestBodies": .objects, "headers": .objects, "securitySchemes": .objects,
        "links": .objects, "callbacks": .objects, "content": .objects, "encoding": .objects, "variables": .objects,
        "examples": .objects, "example": .data, "default": .data, "enum": .data, "const": .data, "value": .data,
    ]

    private let origin: APIDocumentOrigin
    private(set) var references: [APIDocument.Reference] = []
    private(set) var schemas: [APIDocument.Place] = []
    private(set) var carriers: [APIDocument.Place] = []
    /// Other files that were referred to.
    private(set) var mentioned: Set<String> = []
    /// Values seen.
    private(set) var count = 0
    private var file = ""
    private var linesBefore = 0
    /// The names that lead to the value at hand.
    private var path: [String] = []

    init(origin: APIDocumentOrigin) { self.origin = origin }

    /// - Parameter file: as references name it; empty for the document itself.
    /// - Returns: the same value with its lines counted on, and its references rewritten.
    mutating func read(_ root: DocumentNode, file: String, linesBefore: Int) -> DocumentNode {
        self.file = file
        self.linesBefore = linesBefore
        path = []
        return read(root, as: .object, label: "")
    }

    private mutating func read(_ node: DocumentNode, as kind: Kind, label: String) -> DocumentNode {
        var read = node
        read.line += linesBefore
        count += 1
        switch node.value {
        case .null, .bool, .number, .string: return read
        case .sequence(let elements):
            read.value = .sequence(
                elements.map { element in
                    let name = kind == .objects ? element["name"]?.text : nil
                    return self.read(
                        element, as: kind == .objects ? .object : kind, label: name.map { "\(label) \($0)" } ?? label)
                })
            return read
        case .mapping(let members):
            read.value = .mapping(members.map { self.read($0, of: kind, label: label) })
        }
        switch kind {
        case .schema, .schemaPart:
            schemas.append(APIDocument.Place(label: label, node: read, isPart: kind == .schemaPart))
        case .object:
            if read["schema"] != nil {
                let isContent = path.dropLast().last == "content"
                carriers.append(APIDocument.Place(label: label, node: read, mediaType: isContent ? path.last : nil))
            }
            if !file.isEmpty, read["properties"] != nil || read["enum"] != nil || read["allOf"] != nil {
                // Nothing but its members tells that another file holds a schema.
                schemas.append(APIDocument.Place(label: label, node: read))
            }
        case .objects, .schemas, .data: break
        }
        return read
    }

    private mutating func read(
        _ member: DocumentNode.Member, of kind: Kind, label: String
    ) -> DocumentNode.Member {
        var read = member
        read.line += linesBefore
        let key = path.last ?? ""
        path.append(member.name)
        defer { path.removeLast() }
        switch kind {
        case .data: read.value = self.read(member.value, as: .data, label: label)
        case .schemas:
            let next = key == "properties" && !label.isEmpty ? "\(label).\(member.name)" : member.name
            read.value = self.read(member.value, as: .schema, label: next)
        case .objects:
            let isNamed = ["responses", "parameters", "requestBodies", "headers"].contains(key)
            let next = label.isEmpty ? member.name : isNamed ? "\(label) \(member.name)" : label
            read.value = self.read(member.value, as: .object, label: next)
        case .object, .schema, .schemaPart:
            if member.name == "$ref", let text = member.value.string {
                read.value = DocumentNode(value: .string(refer(to: text, line: read.line)), line: read.line)
            } else if member.name == "mapping", key == "discriminator" {
                for name in member.value.members { referByDiscriminator(name) }
            } else {
                read.value = self.read(
                    member.value, as: self.kind(of: member), label: self.label(of: member.name, in: label))
            }
        }
        return read
    }

    private func kind(of member: DocumentNode.Member) -> Kind {
        if member.name.hasPrefix("x-") { return .data }
        // In a schema they are a list of values; elsewhere each has a name and stands in a `value`.
        if member.name == "examples", case .sequence = member.value.value { return .data }
        return Self.kinds[member.name] ?? .object
    }

    private func label(of name: String, in label: String) -> String {
        if label.hasPrefix("/"), APIOperation.methods.contains(name) { return "\(name.uppercased()) \(label)" }
        switch name {
        case "requestBody": return "\(label) body"
        case "items": return "\(label)[]"
        default: return label
        }
    }

    // MARK: References

    private mutating func referByDiscriminator(_ name: DocumentNode.Member) {
        guard let text = name.value.string else { return }
        let isName = text.utf8.allSatisfy { Ascii.isName($0) || $0 == 45 }
        _ = refer(to: isName ? "#/components/schemas/\(text)" : text, line: name.line + linesBefore)
    }

    private mutating func refer(to text: String, line: Int) -> String {
        let target = target(text)
        let isInComponent = file.isEmpty && path.first == "components" && path.count > 3
        let owner: [String]? = isInComponent ? path[..<3].map(JSONPointer.escaped) : nil
        references.append(
            APIDocument.Reference(
                text: target ?? text, line: line, owner: owner.map { "#/\($0.joined(separator: "/"))" },
                isFollowed: target != nil))
        return target ?? text
    }

    /// `FILE#POINTER`, or nil where the reference is made in another way.
    private mutating func target(_ text: String) -> String? {
        let name = text.prefix { $0 != "#" }
        let pointer = JSONPointer.percentDecoded(text.dropFirst(name.count + 1))
        guard pointer.isEmpty || pointer.hasPrefix("/") else { return nil }
        guard !name.isEmpty else { return "\(file)#\(pointer)" }
        guard let other = origin.file(String(name), from: file) else { return nil }
        mentioned.insert(other)
        return "\(other)#\(pointer)"
    }
}
