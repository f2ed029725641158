import AnalysisKit

/// Puts an `APIDocument` together, in rounds of files. Does no reading itself.
struct APIDocumentAssembly: Sendable {
    private let origin: APIDocumentOrigin
    private let limits: Limits
    private var files: [APIDocument.File] = []
    private var roots: [String: DocumentNode] = [:]
    private var leftOut: Set<String> = []
    /// Those of them that may well exist, each with the reason.
    private var unread: [String: String] = [:]
    private var lines = 0
    private var values = 0

    init(origin: APIDocumentOrigin, limits: Limits) {
        self.origin = origin
        self.limits = limits
    }

    /// The files that those added so far refer to, as references name them and as far as the limit allows.
    var missingFiles: [String] {
        let limit = origin.isAddress ? min(limits.web.apiDocumentFetches, limits.web.apiDocumentFiles) : limits.web.apiDocumentFiles
        return Array(missing(from: walk).sorted().prefix(max(0, limit - files.count - leftOut.count)))
    }

    /// What is referred to twice may be read twice.
    private var walk: APIDocumentWalk { APIDocumentWalk(roots, origin: origin, room: 2 * limits.documentNodes) }

    private func missing(from walk: APIDocumentWalk) -> Set<String> {
        walk.mentioned.filter { roots[$0] == nil && !leftOut.contains($0) }
    }

    /// - Parameter file: empty for the document itself.
    /// - Throws: `unreadable`.
    mutating func add(_ bytes: [UInt8], as file: String) throws(AgentError) {
        let name = file.isEmpty ? origin.name : file
        var limits = limits
        limits.documentNodes = max(0, limits.documentNodes - values)
        guard let root = try DocumentNode.read(JSONText.withWholeCharacters(bytes), named: name, limits: limits).first
        else {
            throw .unreadable(path: name, reason: "is empty")
        }
        guard !file.isEmpty || Self.version(of: root) != nil else {
            throw .unreadable(
                path: name,
                reason: "is not an OpenAPI 3 or Swagger 2.0 document: it has no version field such as 'openapi: 3.1.0'")
        }
        let isOneLine = !bytes.dropLast().contains(Ascii.newline)
        var pointers: [String] = []
        let counted = isOneLine ? root.merged.counted(at: "", &pointers) : root.merged
        files.append(APIDocument.File(name: name, bytes: bytes.count, linesBefore: lines, pointers: pointers))
        roots[file] = renumbered(counted)
        lines += isOneLine ? pointers.count : 1 + bytes.count { $0 == Ascii.newline }
    }

    /// With its lines counted on from the files before.
    private mutating func renumbered(_ node: DocumentNode) -> DocumentNode {
        values += 1
        var moved = node
        moved.line += lines
        switch node.value {
        case .null, .bool, .number, .string: break
        case .sequence(let elements): moved.value = .sequence(elements.map { renumbered($0) })
        case .mapping(let members):
            moved.value = .mapping(
                members.map { DocumentNode.Member(name: $0.name, line: $0.line + lines, value: renumbered($0.value)) })
        }
        return moved
    }

    /// Goes on without a file. One that does not exist makes the references to it faults, another only keeps them
    /// unread.
    mutating func leaveOut(_ file: String, for error: AgentError) {
        leftOut.insert(file)
        if case .targetNotFound = error { return }
        // The parser's further lines quote the file.
        unread[file] = String("\(error)".prefix { $0 != "\n" })
    }

    private static func version(of root: DocumentNode) -> String? {
        if let version = root["openapi"]?.text { return version == "3" ? "3.0" : version.hasPrefix("3.") ? version : nil }
        return ["2", "2.0"].contains(root["swagger"]?.text) ? "2.0" : nil
    }

    func document(_ interrupt: Interrupt) throws(AgentError) -> APIDocument {
        guard let version = roots[""].flatMap(Self.version) else {
            throw .unreadable(path: origin.name, reason: "was not read")
        }
        let walk = walk
        guard walk.room > 0 else {
            throw .unreadable(path: origin.name, reason: "has more than \(limits.documentNodes) values with its references")
        }
        var targets = walk.targets
        for component in APIDocument.reusableParts(of: walk.root, isSwagger: walk.isSwagger) {
            targets[component.reference] = component.member.value
        }
        var elsewhere = 0
        for reference in walk.references where targets[reference.text] == nil {
            try interrupt.check()
            if !reference.isFollowed {
                elsewhere += 1
            } else if reference.text.hasPrefix("#") {
                targets[reference.text] = JSONPointer.value(at: reference.text.dropFirst(), in: walk.root) {
                    APIDocument.resolved($0, in: walk.targets)
                }
            }
        }
        var notes = unread.sorted { $0.key < $1.key }.prefix(5).map { "\($0) was not read: \($1)" }
        if elsewhere > 0 {
            notes.append("\(Grouped.many(elsewhere, "reference")) to other places or by other names were not followed.")
        }
        let beyond = missing(from: walk)
        if !beyond.isEmpty { notes.append("\(Grouped.many(beyond.count, "file")) beyond the limit were not read.") }
        var document = APIDocument(
            name: origin.name, version: version, files: files, walk: walk, targets: targets,
            unread: beyond.union(unread.keys), notes: notes, limits: limits)
        let parts = [(unread.count + beyond.count, "referenced file"), (elsewhere, "external reference")]
        document.uncheckedParts += parts.filter { $0.0 > 0 }.map { Grouped.many($0, $1) }
        return document
    }
}
