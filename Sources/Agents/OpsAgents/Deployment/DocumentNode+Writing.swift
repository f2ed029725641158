import AnalysisKit
import Yams

/// Documents can be written down as literals; the order of their members is kept.
extension DocumentNode: ExpressibleByStringLiteral, ExpressibleByIntegerLiteral, ExpressibleByBooleanLiteral,
    ExpressibleByArrayLiteral, ExpressibleByDictionaryLiteral
{
    init(_ value: Content) { self.init(value: value, line: 1) }
    init(_ text: String) { self.init(.string(text)) }
    init(_ number: Int) { self.init(.number(Double(number))) }
    init(stringLiteral value: String) { self.init(value) }
    init(integerLiteral value: Int) { self.init(value) }
    init(booleanLiteral value: Bool) { self.init(.bool(value)) }
    init(arrayLiteral elements: DocumentNode...) { self.init(.sequence(elements)) }
    init(dictionaryLiteral elements: (String, DocumentNode)...) {
        self.init(.mapping(elements.map { Member(name: $0, line: 1, value: $1) }))
    }
}

extension DocumentNode {
    /// Replaces a member, or adds it at the end; nil removes it. Of no effect where this is no mapping.
    mutating func set(_ name: String, to node: DocumentNode?) {
        var members = members
        let position = members.firstIndex { $0.name == name }
        if let node {
            if let position {
                members[position].value = node
            } else {
                members.append(Member(name: name, line: 1, value: node))
            }
        } else if let position {
            members.remove(at: position)
        }
        value = .mapping(members)
    }

    /// Adds what is missing; what is there stays. Mappings are filled member by member.
    mutating func fill(with other: DocumentNode) {
        for member in other.members {
            switch self[member.name]?.value {
            case .none, .null: set(member.name, to: member.value)
            case .mapping(let members):
                var own = DocumentNode(.mapping(members))
                own.fill(with: member.value)
                set(member.name, to: own)
            case .bool, .number, .string, .sequence: break
            }
        }
    }

    /// With the modes of files as Kubernetes reads them: what is written `0444` there is octal, unlike in YAML 1.2.
    func withOctalModes(in file: SourceFile) -> DocumentNode {
        var node = self
        switch value {
        case .null, .bool, .number, .string: break
        case .sequence(let elements): node.value = .sequence(elements.map { $0.withOctalModes(in: file) })
        case .mapping(let members):
            let read = members.map { member -> Member in
                var member = member
                if ["mode", "defaultMode"].contains(member.name), let digits = member.value.text,
                    let mode = Int(digits, radix: 8), member.line <= file.lineStarts.count,
                    ByteSearch.contains("\(member.name): 0\(digits)", in: file.lineBytes(member.line))
                {
                    member.value = DocumentNode(mode)
                } else {
                    member.value = member.value.withOctalModes(in: file)
                }
                return member
            }
            node.value = .mapping(read)
        }
        return node
    }

    /// The last line on which something of it begins.
    var lastLine: Int {
        let below = elements + members.map(\.value)
        return max(line, below.map(\.lastLine).max() ?? 0, members.map(\.line).max() ?? 0)
    }

    /// YAML with one document after the other.
    static func yaml(_ documents: [DocumentNode]) throws -> String {
        try Yams.serialize(nodes: documents.map(\.written), indent: 2, width: -1, allowUnicode: true)
    }

    private var written: Node {
        switch value {
        case .null: Node("null", Tag(.null))
        case .bool(let flag): Node(flag ? "true" : "false", Tag(.bool))
        case .number: Node(text ?? "0", Tag(.float))
        case .string(let text): Node(text, Tag(.str), Self.needsQuotes(text) ? .doubleQuoted : .any)
        case .sequence(let elements): Node(elements.map(\.written), Tag(.seq))
        case .mapping(let members): Node(members.map { (Node($0.name, Tag(.str)), $0.value.written) }, Tag(.map))
        }
    }

    /// True for a text that some reader of YAML would take for a number, a switch or nothing.
    private static func needsQuotes(_ text: String) -> Bool {
        let words: Set<String> = ["", "~", "null", "true", "false", "yes", "no", "on", "off", "y", "n", ".inf", ".nan"]
        if words.contains(text.lowercased()) { return true }
        // `0x1f`, `1_000`, `12:30`, `1e3`
        return text.utf8.first.map { Ascii.isDigit($0) || [43, 45, 46].contains($0) } ?? true
            && text.utf8.allSatisfy {
                Ascii.isDigit($0) || ($0 | 32) &- 97 < 6 || [43, 45, 46, 58, 95, 111, 120].contains($0)
            }
    }
}
