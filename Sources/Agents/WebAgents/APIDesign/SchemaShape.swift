import AnalysisKit
import JSON

/// What a schema asks for once its references and the parts of its `allOf` are put together.
struct SchemaShape: Sendable {
    /// Empty where any will do.
    var types: Set<String> = []
    /// Of `enum` or `const`.
    var values: [JSONValue]?
    var format: String?
    var pattern: String?
    /// In the order of the document.
    private(set) var properties: [DocumentNode.Member] = []
    var required: Set<String> = []
    var items: DocumentNode?
    /// The schema of members that `properties` does not name.
    var others: DocumentNode?
    /// False where no other members are allowed.
    var isOpen = true
    /// Of `oneOf` or `anyOf`, where there is more than one.
    var variants: [DocumentNode] = []
    /// `maxLength`, `minimum` and the like, by name.
    var bounds: [String: Double] = [:]
    var isReadOnly = false
    var isWriteOnly = false
    /// The references that were followed, in order.
    fileprivate(set) var sources: [String] = []
    private var positions: [String: Int] = [:]

    static let boundNames = [
        "minLength", "maxLength", "minItems", "maxItems", "minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum",
        "minProperties", "maxProperties",
    ]

    func property(_ name: String) -> DocumentNode? { positions[name].map { properties[$0].value } }

    fileprivate mutating func take(_ schema: DocumentNode, dialect: APIDocument.Dialect) {
        for member in schema.members {
            let value = member.value
            switch member.name {
            case "type": narrow(to: Set(value.string.map { [$0] } ?? value.elements.compactMap(\.string)))
            case "enum": values = value.elements.map(\.asJSON)
            case "const": values = [value.asJSON]
            case "format": format = value.string
            case "pattern": pattern = value.string
            case "properties": for property in value.members { take(property) }
            case "required": required.formUnion(value.elements.compactMap(\.string))
            case "items": items = value
            case "additionalProperties", "unevaluatedProperties":
                if value.bool == false { isOpen = false }
                if !value.members.isEmpty { others = value }
            case "readOnly": isReadOnly = value.bool ?? isReadOnly
            case "writeOnly": isWriteOnly = value.bool ?? isWriteOnly
            default:
                if let number = value.number, Self.boundNames.contains(member.name) { bounds[member.name] = number }
            }
        }
        if dialect == .openAPI30, schema["nullable"]?.bool == true { allowNull() }
    }

    private mutating func take(_ property: DocumentNode.Member) {
        if let position = positions[property.name] {
            properties[position] = property
        } else {
            positions[property.name] = properties.count
            properties.append(property)
        }
    }

    private mutating func narrow(to types: Set<String>) {
        let common = self.types.intersection(types)
        self.types = common.isEmpty ? types : common
    }

    fileprivate mutating func allowNull() { if !types.isEmpty { types.insert("null") } }

    /// With what goes without saying: who names properties describes an object.
    fileprivate mutating func complete() {
        guard types.isEmpty else { return }
        if !properties.isEmpty { types = ["object"] } else if items != nil { types = ["array"] }
    }
}

extension APIDocument {
    func shape(of schema: DocumentNode) -> SchemaShape {
        var shape = SchemaShape()
        // Parts that contain each other would go on for ever.
        var room = 100
        merge(schema, into: &shape, room: &room)
        shape.complete()
        return shape
    }

    /// The same without what the schema refers to or is combined with.
    func ownShape(of schema: DocumentNode) -> SchemaShape {
        var shape = SchemaShape()
        shape.take(schema, dialect: dialect)
        shape.complete()
        return shape
    }

    private func merge(_ schema: DocumentNode, into shape: inout SchemaShape, room: inout Int) {
        room -= 1
        guard room > 0 else { return }
        if let reference = schema["$ref"]?.string {
            shape.sources.append(reference)
            if let target = target(of: schema) { merge(target, into: &shape, room: &room) }
            // Version 3.0 passes over what stands beside a reference.
            if dialect == .openAPI30 { return }
        }
        shape.take(schema, dialect: dialect)
        for part in schema["allOf"]?.elements ?? [] { merge(part, into: &shape, room: &room) }
        let variants = (schema["oneOf"] ?? schema["anyOf"])?.elements ?? []
        let real = variants.filter { $0["type"]?.string != "null" }
        if real.count == 1 {
            // "This or null" is how many programs write what may be missing.
            merge(real[0], into: &shape, room: &room)
            if variants.count > 1 { shape.allowNull() }
        } else if !real.isEmpty {
            shape.variants = variants
        }
    }
}

extension DocumentNode {
    /// The same value without its lines.
    var asJSON: JSONValue {
        switch value {
        case .null: .null
        case .bool(let flag): .bool(flag)
        case .number(let number): Int64(exactly: number).map(JSONValue.integer) ?? .number(number)
        case .string(let text): .string(text)
        case .sequence(let elements): .array(elements.map(\.asJSON))
        case .mapping(let members):
            JSONValue(
                members: Dictionary(members.map { ($0.name, $0.value.asJSON) }, uniquingKeysWith: { _, last in last }))
        }
    }
}
