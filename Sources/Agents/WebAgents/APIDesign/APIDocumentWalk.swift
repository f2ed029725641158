import AnalysisKit

/// One pass over a document and what it refers to: finds schemas and references, and makes the references independent of
/// the file they stand in.
///
/// What a member's name means depends on where it stands: `properties` may be the name of a property, and an
/// example may hold a `$ref` that is only data. So the pass knows for each value of which kind it is, and reads a part of
/// another file as what the reference to it stands for.
struct APIDocumentWalk: Sendable {
    /// A part of another file that is still to be read.
    private struct Pending {
        var reference: String
        var kind: Kind
        var label: String
        var path: [String]
    }

    /// Members for which OpenAPI allows no reference, but bundlers do. The same holds for maps and lists as a whole.
    private static let bundled: Set<String> = Set(
        APIOperation.methods + ["info", "components", "servers", "tags", "security", "description", "summary"])
    /// Bounds the recursion, which references that are replaced by their targets can deepen.
    private static let deepest = 100

    private let origin: APIDocumentOrigin
    private let files: [String: DocumentNode]
    let isSwagger: Bool
    private(set) var root = DocumentNode(value: .null, line: 1)
    /// The parts of other files, by the references to them.
    private(set) var targets: [String: DocumentNode] = [:]
    private(set) var references: [APIDocument.Reference] = []
    private(set) var schemas: [APIDocument.Place] = []
    private(set) var carriers: [APIDocument.Place] = []
    /// Other files that were referred to.
    private(set) var mentioned: Set<String> = []
    /// Values that may still be read. Without room, references to other files are not followed.
    private(set) var room: Int
    private var pending: [Pending] = []
    private var queued: Set<String> = []
    /// Parts of other files may overlap.
    private var visited: Set<String> = []
    private var file = ""
    /// The names that lead to the value at hand, as if the document were one file.
    private var path: [String] = []
    /// The way to it within its own file.
    private var pointer: [String] = []
    private var depth = 0

    /// - Parameter files: as references name them; the document itself has an empty name.
    init(_ files: [String: DocumentNode], origin: APIDocumentOrigin, room: Int) {
        self.origin = origin
        self.files = files
        self.room = room
        isSwagger = files[""]?["swagger"] != nil && files[""]?["openapi"] == nil
        guard let document = files[""] else { return }
        root = read(document, as: .object, label: "")
        var next = 0
        while next < pending.count, self.room > 0 {
            let part = pending[next]
            next += 1
            path = part.path
            targets[part.reference] = read(at: part.reference, as: part.kind, label: part.label)
        }
    }

    /// What a reference names; nil where that is not there.
    private mutating func read(at reference: String, as kind: Kind, label: String) -> DocumentNode? {
        let name = String(reference.prefix { $0 != "#" })
        let way = reference.dropFirst(name.count + 1)
        guard let node = files[name].flatMap({ JSONPointer.value(at: way, in: $0) }) else { return nil }
        let before = (file, pointer)
        (file, pointer) = (name, way.split(separator: "/").map(String.init))
        defer { (file, pointer) = before }
        return read(node, as: kind, label: label)
    }

    private mutating func read(_ original: DocumentNode, as kind: Kind, label: String) -> DocumentNode {
        guard kind != .data else { return original }
        room -= 1
        depth += 1
        defer { depth -= 1 }
        var read = isSwagger ? Swagger.upgraded(original, as: kind) : original
        switch read.value {
        case .null, .bool, .number, .string: return read
        case .sequence(let elements):
            read.value = .sequence(
                elements.enumerated().map { index, element in
                    pointer.append(String(index))
                    path.append("")
                    defer { (_, _) = (pointer.removeLast(), path.removeLast()) }
                    let name = kind == .objects ? element["name"]?.text : nil
                    return self.read(
                        element, as: kind == .objects ? .object : kind, label: name.map { "\(label) \($0)" } ?? label)
                })
            return read
        case .mapping(let members):
            if let inlined = inlined(read, as: kind, label: label) { return inlined }
            read.value = .mapping(members.map { self.read($0, of: kind, label: label) })
        }
        let isSchema = kind == .schema || kind == .schemaPart
        guard isSchema || (kind == .object && read["schema"] != nil),
            file.isEmpty || visited.insert("\(file)#\(pointer.joined(separator: "/"))").inserted
        else { return read }
        if isSchema {
            schemas.append(APIDocument.Place(label: label, node: read, isPart: kind == .schemaPart))
        } else {
            let isContent = path.dropLast().last == "content"
            carriers.append(APIDocument.Place(label: label, node: read, mediaType: isContent ? path.last : nil))
        }
        return read
    }

    /// The target of a reference that only a bundler would follow, with the members that stand beside the reference.
    private mutating func inlined(_ node: DocumentNode, as kind: Kind, label: String) -> DocumentNode? {
        let isBundled = kind == .objects || kind == .schemas || (kind == .object && Self.bundled.contains(path.last ?? ""))
        guard isBundled, room > 0, depth < Self.deepest, let text = node["$ref"]?.string, let target = target(text),
            var inlined = read(at: target, as: kind, label: label)
        else { return nil }
        let own = node.members.filter { $0.name != "$ref" }.map { read($0, of: kind, label: label) }
        if !own.isEmpty, case .mapping(let members) = inlined.value {
            inlined.value = .mapping(own + members.filter { node[$0.name] == nil })
        }
        return inlined
    }

    private mutating func read(
        _ member: DocumentNode.Member, of kind: Kind, label: String
    ) -> DocumentNode.Member {
        var read = member
        if member.name == "$ref", let text = member.value.string {
            read.value.value = .string(refer(to: text, line: member.line, as: kind, label: label))
            return read
        }
        let key = path.last ?? ""
        path.append(member.name)
        pointer.append(member.name)
        defer { (_, _) = (pointer.removeLast(), path.removeLast()) }
        switch kind {
        case .data: break
        case .schemas:
            let next = key == "properties" && !label.isEmpty ? "\(label).\(member.name)" : member.name
            read.value = self.read(member.value, as: .schema, label: next)
        case .objects:
            let isNamed = ["responses", "parameters", "requestBodies", "headers"].contains(key)
            let next = label.isEmpty ? member.name : isNamed ? "\(label) \(member.name)" : label
            read.value = self.read(member.value, as: .object, label: next)
        case .object, .schema, .schemaPart:
            if member.name == "mapping", key == "discriminator" {
                for name in member.value.members { referByDiscriminator(name) }
            } else {
                read.value = self.read(
                    member.value, as: Kind(of: member, isSwagger: isSwagger), label: self.label(of: member.name, in: label))
            }
        }
        return read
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
        // In another file these name a schema of the bundle, which does not exist yet.
        guard file.isEmpty || !(isName || text.hasPrefix("#")) else { return }
        _ = refer(to: isName ? "#/components/schemas/\(text)" : text, line: name.line, as: .schema, label: "")
    }

    private mutating func refer(to text: String, line: Int, as kind: Kind, label: String) -> String {
        let target = target(text)
        let length = isSwagger ? 2 : 3
        let isInComponent =
            file.isEmpty && path.count >= length && (isSwagger ? Swagger.sections[path[0]] != nil : path[0] == "components")
        let owner: [String]? = isInComponent ? path[..<length].map(JSONPointer.escaped) : nil
        references.append(
            APIDocument.Reference(
                text: target ?? text, line: line, owner: owner.map { "#/\($0.joined(separator: "/"))" },
                isFollowed: target != nil))
        if let target, !target.hasPrefix("#"), queued.insert(target).inserted {
            let isSchema = kind == .schema || kind == .schemaPart
            // A schema is called by the last name in its pointer, or by its file.
            let name = target.split(separator: "/").last?.prefix { $0 != "." && $0 != "#" } ?? ""
            pending.append(
                Pending(reference: target, kind: kind, label: isSchema ? String(name) : label, path: Array(path.suffix(2))))
        }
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
