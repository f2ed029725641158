import AnalysisKit
import TextEncoding

/// A resource that a new API shall offer, as the task describes it.
///
/// A YAML or JSON object of resources, each an object of fields. A field is a type, such as `string`, with `?`
/// behind it where it may be missing, `[]` where there are many, and perhaps a comma and a description; or a list
/// of the words it may be.
struct ResourceRequirement: Sendable {
    struct Field: Sendable {
        enum Kind: Sendable, Hashable {
            case string, text, integer, number, boolean
            case format(StringFormat)
            case oneOf([String])
            /// The id of another resource.
            case reference(String)
        }

        /// In snake_case.
        var name: String
        var kind: Kind
        var isRequired = true
        var isList = false
        var description: String?
    }

    /// The words of its name for one of them, in lower case.
    var one: [String]
    /// The same for many.
    var many: [String]
    var fields: [Field]

    private static let kinds: [String: Field.Kind] = [
        "string": .string, "text": .text, "integer": .integer, "int": .integer, "number": .number, "decimal": .number,
        "boolean": .boolean, "bool": .boolean, "date": .format(.date), "date-time": .format(.moment),
        "datetime": .format(.moment), "timestamp": .format(.moment), "time": .format(.time), "email": .format(.email),
        "uuid": .format(.uuid), "url": .format(.uri), "uri": .format(.uri),
    ]
    /// What the API adds to every resource by itself.
    static let ownFields: Set<String> = ["id", "created_at", "updated_at"]

    /// - Throws: `invalidInput`, naming what cannot be read.
    static func read(_ text: String, limits: Limits) throws(AgentError) -> [ResourceRequirement] {
        func refused(_ message: String) -> AgentError {
            .invalidInput([FieldError(field: "parameters.resources", message: message)])
        }
        let root: DocumentNode?
        do throws(AgentError) {
            root = try DocumentNode.read(Array(text.utf8), named: "resources", limits: limits).first
        } catch {
            throw refused("\(error)")
        }
        guard let members = root?.members, !members.isEmpty else {
            throw refused("must be an object of resources, such as 'orders: {number: string, total: number}'")
        }
        var resources = members.map { member in
            let words = ResourceWords.split(member.name)
            return ResourceRequirement(
                one: ResourceWords.singular(words), many: ResourceWords.plural(words), fields: [])
        }
        if let empty = zip(members, resources).first(where: { $1.one.isEmpty }) {
            throw refused("'\(empty.0.name)' is not a valid name")
        }
        let names = Dictionary(resources.map { ($0.one, $0) }, uniquingKeysWith: { first, _ in first })
        guard names.count == resources.count else { throw refused("two resources have the same name") }
        for (place, member) in members.enumerated() {
            var fields: [Field] = []
            for part in member.value.members {
                let name = ResourceWords.split(part.name).joined(separator: "_")
                if ownFields.contains(name) { continue }
                let label = "\(member.name).\(part.name)"
                guard !name.isEmpty, !fields.contains(where: { $0.name == name }) else {
                    throw refused("'\(label)' is not a valid, unique name")
                }
                guard let field = field(name, part.value, resources: names) else {
                    let known = kinds.keys.sorted().joined(separator: ", ")
                    throw refused("'\(label)' must be one of \(known), another resource, or a list of words")
                }
                fields.append(field)
            }
            guard !fields.isEmpty else { throw refused("'\(member.name)' has no fields") }
            resources[place].fields = fields
        }
        return resources
    }

    private static func field(_ name: String, _ node: DocumentNode, resources: [[String]: ResourceRequirement])
        -> Field?
    {
        let words = node.elements.compactMap(\.text)
        if !words.isEmpty {
            return Set(words).count == node.elements.count ? Field(name: name, kind: .oneOf(words)) : nil
        }
        guard let text = node.string else { return nil }
        let parts = text.halves(at: ",") ?? (text, "")
        var type = parts.0.trimmed
        var field = Field(name: name, kind: .string)
        if type.hasSuffix("?") {
            field.isRequired = false
            type.removeLast()
        }
        if type.hasSuffix("[]") {
            field.isList = true
            type.removeLast(2)
        }
        if !parts.1.trimmed.isEmpty { field.description = parts.1.trimmed }
        if let kind = kinds[type.lowercased()] {
            field.kind = kind
        } else if resources[ResourceWords.singular(ResourceWords.split(type))] != nil {
            field.kind = .reference(ResourceWords.singular(ResourceWords.split(type)).joined(separator: " "))
            let suffix = field.isList ? "_ids" : "_id"
            if !name.hasSuffix(suffix) {
                let one = ResourceWords.singular(ResourceWords.split(name)).joined(separator: "_")
                field.name = (field.isList ? one : name) + suffix
            }
        } else {
            return nil
        }
        return field
    }
}
