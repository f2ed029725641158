import AnalysisKit
import JSON
import Yams

/// YAML for people to read: members keep their order.
extension JSONValue {
    /// Up to so many characters a list or an object stands on one line.
    private static let lineWidth = 100

    /// - Throws: `YamlError`.
    func yaml() throws -> String {
        try Yams.serialize(node: node, indent: 2, width: -1, allowUnicode: true)
    }

    private var node: Node {
        switch self {
        case .null: Node("null", Tag(.null))
        case .bool(let flag): Node(flag ? "true" : "false", Tag(.bool))
        case .integer(let number): Node(String(number), Tag(.int))
        case .number(let number): Node(String(number), Tag(.float))
        case .string(let text): Self.node(text)
        case .array(let elements): Node(elements.map(\.node), Tag(.seq), isShort ? .flow : .block)
        case .object(let object):
            Node(object.members.map { (Self.node($0.name), $0.value.node) }, Tag(.map), isShort ? .flow : .block)
        }
    }

    /// In quotes wherever a reader of any version of YAML might take it for something else than text.
    private static func node(_ text: String) -> Node {
        let words: Set<String> = ["true", "false", "yes", "no", "on", "off", "y", "n", "null"]
        let isPlain =
            text.utf8.first.map { Ascii.isLetter($0) || $0 == Ascii.slash || $0 == Ascii.dollar } ?? false
            && !words.contains(text.lowercased())
        return Node(text, Tag(.str), isPlain ? .any : .doubleQuoted)
    }

    private var isShort: Bool { depth <= 2 && length <= Self.lineWidth }

    /// Levels of lists and objects.
    private var depth: Int {
        switch self {
        case .null, .bool, .integer, .number, .string: 0
        case .array(let elements): 1 + (elements.map(\.depth).max() ?? 0)
        case .object(let object): 1 + (object.members.map(\.value.depth).max() ?? 0)
        }
    }

    /// In characters, on one line.
    private var length: Int {
        switch self {
        case .null, .bool: 5
        case .integer(let number): String(number).count
        case .number(let number): String(number).count
        case .string(let text): text.count + 2
        case .array(let elements): elements.reduce(2) { $0 + $1.length + 2 }
        case .object(let object): object.members.reduce(2) { $0 + $1.name.count + $1.value.length + 4 }
        }
    }
}
