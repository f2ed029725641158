import AnalysisKit

/// The members of a payload that no layout reads. Only their names are kept, because events may carry tokens.
struct UnreadFields: Sendable {
    struct Field: Sendable {
        /// The path from the payload's root, without array positions. `sender.*` stands for a whole object.
        let path: String
        let line: Int
    }

    /// An unread object with more members than this is named as a whole.
    private static let listedMembers = 6
    private static let listedPaths = 60
    private static let metadataKeys: Set<Substring> = ["id", "url", "self", "type", "object", "action", "token"]

    private(set) var content: [Field] = []
    /// Identifiers, API links and event types, which have a meaning only on their own platform.
    private(set) var metadata: [Field] = []
    private let readPaths: Set<String>
    private var seen: Set<String> = []

    init(in root: DocumentNode, readPaths: Set<String>) {
        self.readPaths = readPaths
        for member in root.members { visit(member.value, at: member.name) }
    }

    var notes: [String] {
        [("Fields", content), ("Identifiers, links and event types", metadata)].filter { !$0.1.isEmpty }
            .map { "\($0.0) that are not translated: \(Self.list($0.1))." }
    }

    static func list(_ fields: [Field]) -> String {
        let paths = fields.prefix(listedPaths).map { SecretScanner.masked($0.path).shortened(toBytes: 80) }
        let rest = fields.count - paths.count
        return paths.joined(separator: ", ") + (rest > 0 ? " and \(Grouped.count(rest)) more" : "")
    }

    private mutating func visit(_ node: DocumentNode, at path: String) {
        guard !readPaths.contains(path) else { return }
        if node.members.count > Self.listedMembers, !readPaths.contains(where: { $0.hasPrefix(path + ".") }) {
            return add(Field(path: path + ".*", line: node.line))
        }
        if node.text?.isEmpty == false { add(Field(path: path, line: node.line)) }
        for element in node.elements { visit(element, at: path) }
        for member in node.members { visit(member.value, at: "\(path).\(member.name)") }
    }

    private mutating func add(_ field: Field) {
        guard seen.insert(field.path).inserted else { return }
        let lastWord = field.path.split { $0 == "." || $0 == "_" }.last ?? ""
        if Self.metadataKeys.contains(lastWord) { metadata.append(field) } else { content.append(field) }
    }
}
