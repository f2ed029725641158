import AnalysisKit

/// An OpenAPI 3 document, or a Swagger 2.0 document in that shape, with the files that it refers to.
///
/// Lines are counted on through all files, so that a value needs no more than its line to say where it stands: see
/// `location(of:)`. In a file that is all on one line its values are counted instead.
struct APIDocument: Sendable {
    /// What schemas mean: version 3.0 has rules of its own, later ones follow JSON Schema 2020-12.
    enum Dialect: Sendable { case openAPI30, jsonSchema }

    /// As the task names it.
    let name: String
    let version: String
    let dialect: Dialect
    let root: DocumentNode
    let files: [File]
    let references: [Reference]
    /// Every schema, those inside others included, but not what references lead to.
    let schemas: [Place]
    /// What holds a schema and perhaps examples of it: parameters, headers, contents.
    let carriers: [Place]
    /// What was not looked at.
    var notes: [String]
    /// The same, as `Evidence` lists it.
    var uncheckedParts: [String] = []
    var suppressions: APISuppressions = APISuppressions()
    /// The named parts that exist to be referred to, as the author wrote them.
    let reusableParts: [ReusablePart]
    private let targets: [String: DocumentNode]
    private let unread: Set<String>
    private(set) var operations: [APIOperation] = []

    struct File: Sendable {
        var name: String
        var bytes: Int
        /// Of the files before it.
        var linesBefore: Int
        /// Of a file on one line, the way to each of its values (RFC 6901); else empty.
        var pointers: [String]
    }

    /// A value with the names that lead to it, as people say them: `Order.total`, `GET /orders 200`.
    struct Place: Sendable {
        var label: String
        var node: DocumentNode
        /// One of several schemas that hold together: what it lacks may stand in another.
        var isPart = false
        /// Of a content.
        var mediaType: String?
    }

    struct ReusablePart: Sendable {
        var reference: String
        var member: DocumentNode.Member
    }

    struct Reference: Sendable {
        /// `FILE#POINTER`; without a file for the document itself.
        var text: String
        var line: Int
        /// The component that it stands in, as a reference to it would be written.
        var owner: String?
        /// False for what is named by anything but file and pointer, or lies elsewhere.
        var isFollowed: Bool
    }

    init(
        name: String, version: String, files: [File], walk: APIDocumentWalk,
        targets: [String: DocumentNode], unread: Set<String>, notes: [String], limits: Limits
    ) {
        self.name = name
        self.version = version
        dialect = walk.isSwagger || version.hasPrefix("3.0") ? .openAPI30 : .jsonSchema
        root = walk.isSwagger ? Swagger(walk.root, targets: targets).document : walk.root
        reusableParts = Self.reusableParts(of: walk.root, isSwagger: walk.isSwagger)
        self.files = files
        references = walk.references
        schemas = walk.schemas
        carriers = walk.carriers
        self.targets = targets
        self.unread = unread
        self.notes = notes
        let read = APIOperation.all(in: self, room: limits.documentNodes)
        operations = read.operations
        if read.isCut {
            self.notes.append("Only the first \(Grouped.many(operations.count, "operation")) were read.")
            uncheckedParts.append("the operations beyond the limit")
        }
    }

    static func reusableParts(of root: DocumentNode, isSwagger: Bool) -> [ReusablePart] {
        let sections = isSwagger ? root.members.filter { Swagger.sections[$0.name] != nil } : root["components"]?.members
        return (sections ?? []).flatMap { section in
            section.value.members.map { member in
                let way = "\(section.name)/\(JSONPointer.escaped(member.name))"
                return ReusablePart(reference: isSwagger ? "#/\(way)" : "#/components/\(way)", member: member)
            }
        }
    }

    func location(of line: Int) -> Location {
        let file = files.last { $0.linesBefore < line } ?? files.first
        let own = max(1, line - (file?.linesBefore ?? 0))
        guard let pointers = file?.pointers, pointers.indices.contains(own - 1) else {
            return Location(path: file?.name ?? name, line: own)
        }
        return Location(path: file?.name ?? name, line: 1, pointer: pointers[own - 1])
    }

    /// What a value refers to, one step; the value itself where it refers to nothing; nil where that does not exist.
    func target(of node: DocumentNode) -> DocumentNode? {
        guard let reference = node["$ref"]?.string else { return node }
        return targets[reference]
    }

    /// True where what a reference names is known not to exist.
    func leadsNowhere(_ reference: Reference) -> Bool {
        reference.isFollowed && targets[reference.text] == nil
            && !unread.contains(String(reference.text.prefix { $0 != "#" }))
    }

    /// The value at the end of all references; nil where one leads nowhere, or round in a circle.
    func resolved(_ node: DocumentNode) -> DocumentNode? { Self.resolved(node, in: targets) }

    static func resolved(_ node: DocumentNode, in targets: [String: DocumentNode]) -> DocumentNode? {
        var node = node
        for _ in 0..<16 {
            guard let reference = node["$ref"]?.string else { return node }
            guard let next = targets[reference] else { return nil }
            node = next
        }
        return nil
    }

    /// The named components of one kind, such as `schemas`.
    func components(_ kind: String) -> [DocumentNode.Member] {
        root[path: "components", kind]?.members ?? []
    }

    /// - Parameter evidence: what was read there; secrets in it are masked.
    func finding(_ rule: Rule, line: Int, evidence: String, limits: Limits) -> Finding {
        Finding(
            id: "", rule: rule.id, severity: rule.severity, certainty: rule.certainty, title: rule.title,
            description: rule.description, location: location(of: line),
            evidence: SecretScanner.masked(evidence).shortened(toBytes: limits.evidenceTextBytes),
            remediation: rule.remediation,
            cwe: rule.cwe)
    }
}
