import AnalysisKit

/// Puts an `APIDocument` together, file by file. Does no reading itself.
struct APIDocumentAssembly: Sendable {
    private let origin: APIDocumentOrigin
    private let limits: Limits
    private var walk: APIDocumentWalk
    private var files: [APIDocument.File] = []
    private var roots: [String: DocumentNode] = [:]
    private var leftOut: Set<String> = []
    /// Those of them that may well exist.
    private var unread: Set<String> = []
    private var notes: [String] = []
    private var lines = 0

    init(origin: APIDocumentOrigin, limits: Limits) {
        self.origin = origin
        self.limits = limits
        walk = APIDocumentWalk(origin: origin)
    }

    /// What must be added next, as references name it: first the document itself, which has an empty name.
    var nextFile: String? {
        guard !roots.isEmpty else { return "" }
        guard files.count < limits.web.apiDocumentFiles else { return nil }
        return walk.mentioned.filter { roots[$0] == nil && !leftOut.contains($0) }.min()
    }

    /// - Throws: `unreadable`.
    mutating func add(_ bytes: [UInt8], as file: String) throws(AgentError) {
        let name = file.isEmpty ? origin.name : file
        var limits = limits
        limits.documentNodes = max(0, limits.documentNodes - walk.count)
        guard let root = try DocumentNode.read(JSONText.withWholeCharacters(bytes), named: name, limits: limits).first
        else {
            throw .unreadable(path: name, reason: "is empty")
        }
        if file.isEmpty { try Self.checkVersion(of: root, named: name) }
        let isOneLine = !bytes.dropLast().contains(Ascii.newline)
        var pointers: [String] = []
        let counted = isOneLine ? root.counted(at: "", &pointers) : root
        files.append(APIDocument.File(name: name, linesBefore: lines, pointers: pointers))
        roots[file] = walk.read(counted, file: file, linesBefore: lines)
        lines += isOneLine ? pointers.count : 1 + bytes.count { $0 == Ascii.newline }
    }

    /// Goes on without a file. One that does not exist makes the references to it faults, another only keeps them
    /// unread.
    mutating func leaveOut(_ file: String, for error: AgentError) {
        leftOut.insert(file)
        if case .targetNotFound = error { return }
        notes.append("\(file) was not read: \(error)")
        unread.insert(file)
    }

    private static func checkVersion(of root: DocumentNode, named name: String) throws(AgentError) {
        let version = root["openapi"]?.text ?? ""
        if version.hasPrefix("3.") { return }
        if root["swagger"] != nil {
            throw .unreadable(path: name, reason: "is written in Swagger 2; convert it to OpenAPI 3 first")
        }
        throw .unreadable(
            path: name, reason: "is not an OpenAPI 3 document: it has no version field such as 'openapi: 3.1.0'")
    }

    func document(_ interrupt: Interrupt) throws(AgentError) -> APIDocument {
        guard let root = roots[""] else { throw .unreadable(path: origin.name, reason: "was not read") }
        var targets: [String: DocumentNode] = [:]
        for kind in root["components"]?.members ?? [] {
            for component in kind.value.members {
                targets["#/components/\(kind.name)/\(JSONPointer.escaped(component.name))"] = component.value
            }
        }
        var notes = notes
        var elsewhere = 0
        for reference in walk.references where targets[reference.text] == nil {
            try interrupt.check()
            guard reference.isFollowed else {
                elsewhere += 1
                continue
            }
            let file = reference.text.prefix { $0 != "#" }
            guard let root = roots[String(file)] else { continue }
            targets[reference.text] = JSONPointer.value(at: reference.text.dropFirst(file.count + 1), in: root)
        }
        if elsewhere > 0 {
            notes.append("\(Grouped.many(elsewhere, "reference")) to other places or by other names were not followed.")
        }
        let beyond = walk.mentioned.filter { roots[$0] == nil && !leftOut.contains($0) }
        if !beyond.isEmpty { notes.append("\(Grouped.many(beyond.count, "file")) beyond the limit were not read.") }
        return APIDocument(
            name: origin.name, version: root["openapi"]?.text ?? "", root: root, files: files, walk: walk,
            targets: targets,
            unread: unread.union(beyond), notes: notes, limits: limits)
    }
}
