import Yams

/// A value of a YAML or JSON document, with the line on which it stands.
public struct DocumentNode: Sendable {
    public enum Content: Sendable {
        case null
        case bool(Bool)
        case number(Double)
        case string(String)
        case sequence([DocumentNode])
        /// In the order of the document.
        case mapping([Member])
    }

    public struct Member: Sendable {
        public var name: String
        /// The line on which the name stands.
        public var line: Int
        public var value: DocumentNode

        public init(name: String, line: Int, value: DocumentNode) {
            self.name = name
            self.line = line
            self.value = value
        }
    }

    public var value: Content
    /// From 1.
    public var line: Int

    public init(value: Content, line: Int) {
        self.value = value
        self.line = line
    }

    /// The member of a mapping; nil where this is none, or has none of that name.
    public subscript(name: String) -> DocumentNode? { members.first { $0.name == name }?.value }

    /// The member at the end of a path of names.
    public subscript(path names: String...) -> DocumentNode? {
        names.reduce(self) { node, name in node?[name] }
    }

    /// Where a member's name stands; the mapping's own line where it has none of that name.
    public func line(of name: String) -> Int { members.first { $0.name == name }?.line ?? line }

    /// The members of a mapping; empty for other nodes.
    public var members: [Member] {
        guard case .mapping(let members) = value else { return [] }
        return members
    }

    /// The elements of a sequence; empty for other nodes.
    public var elements: [DocumentNode] {
        guard case .sequence(let elements) = value else { return [] }
        return elements
    }

    public var string: String? {
        guard case .string(let text) = value else { return nil }
        return text
    }

    public var bool: Bool? {
        guard case .bool(let flag) = value else { return nil }
        return flag
    }

    // Swift 6.3's optimiser ends the compiler where it puts this into its callers.
    @inline(never)
    public var number: Double? {
        guard case .number(let number) = value else { return nil }
        return number
    }

    /// Any single value as text, as a program would read `8080` where it wants a name.
    public var text: String? {
        switch value {
        case .string(let text): text
        case .bool(let flag): flag ? "true" : "false"
        case .number(let number): Int64(exactly: number).map(String.init) ?? String(number)
        case .null, .sequence, .mapping: nil
        }
    }
}

extension DocumentNode {
    /// Reads every document of a YAML stream; JSON is YAML, too.
    ///
    /// An alias becomes a copy of what it names. As few lines can name billions of values so, the values are counted.
    /// - Throws: `unreadable`, with the parser's words and the line.
    public static func read(_ bytes: [UInt8], named name: String, limits: Limits) throws(AgentError) -> [DocumentNode] {
        do {
            var room = limits.documentNodes
            // Not `compose_all`: its sequence ends at a mistake as if the file did.
            let parser = try Yams.Parser(yaml: String(decoding: bytes, as: UTF8.self))
            var documents: [DocumentNode] = []
            while let root = try parser.nextRoot() {
                documents.append(try DocumentNode(root, line: 1, depth: 0, room: &room))
            }
            return documents
        } catch let error as YamlError {
            throw .unreadable(path: name, reason: "is no YAML or JSON: \(error)")
        } catch {
            throw .unreadable(
                path: name, reason: "has more than \(limits.documentNodes) values, or is nested too deeply")
        }
    }

    private struct TooLarge: Error {}
    private static let depth = 100

    private init(_ node: Node, line above: Int, depth: Int, room: inout Int) throws {
        room -= 1
        guard room >= 0, depth < Self.depth else { throw TooLarge() }
        line = node.mark?.line ?? above
        switch node {
        case .scalar(let scalar): value = Self.value(of: scalar)
        case .alias: value = .null
        case .sequence(let sequence):
            var elements: [DocumentNode] = []
            for element in sequence {
                elements.append(try DocumentNode(element, line: line, depth: depth + 1, room: &room))
            }
            value = .sequence(elements)
        case .mapping(let mapping):
            var members: [Member] = []
            for (key, value) in mapping {
                let line = key.mark?.line ?? self.line
                let node = try DocumentNode(value, line: line, depth: depth + 1, room: &room)
                members.append(Member(name: key.scalar?.string ?? "", line: line, value: node))
            }
            value = .mapping(members)
        }
    }

    /// As the core schema of YAML 1.2 reads it; what stands in quotes is text.
    private static func value(of scalar: Node.Scalar) -> Content {
        guard scalar.style == .plain || scalar.style == .any else { return .string(scalar.string) }
        switch scalar.string {
        case "", "~", "null", "Null", "NULL": return .null
        case "true", "True", "TRUE": return .bool(true)
        case "false", "False", "FALSE": return .bool(false)
        default: return DataText.number(scalar.string).map(Content.number) ?? .string(scalar.string)
        }
    }
}
