import TextEncoding

/// Text with the forms that issues, messages and pages share: the middle between the notations of two platforms.
public struct RichText: Sendable, Hashable {
    public struct Style: Sendable, Hashable {
        var isBold = false
        var isItalic = false
        var isStruck = false
        var isCode = false
        var link: String?

        public init(isBold: Bool = false, link: String? = nil) { (self.isBold, self.link) = (isBold, link) }
    }

    /// Text of one style.
    public struct Run: Sendable, Hashable {
        public var text: String
        var style: Style

        public init(text: String, style: Style = Style()) { (self.text, self.style) = (text, style) }
    }

    public enum Kind: Sendable, Hashable {
        case paragraph, quote, line, bullet, number
        case heading(Int)
        case task(isDone: Bool)
        case code(language: String)
    }

    public struct Block: Sendable, Hashable {
        var kind: Kind
        var runs: [Run]
        /// Lists around the item, from 0; of other blocks always 0.
        var depth = 0

        public init(kind: Kind, runs: [Run]) { (self.kind, self.runs) = (kind, runs) }

        public var text: String { runs.map(\.text).joined() }

        var isItem: Bool {
            switch kind {
            case .bullet, .number, .task: true
            case .paragraph, .quote, .line, .heading, .code: false
            }
        }
    }

    /// A block with the items of the lists inside it.
    struct Branch {
        var block: Block
        var branches: [Branch]
    }

    public var blocks: [Block] = []

    public init(_ blocks: [Block] = []) { self.blocks = blocks }

    /// Paragraphs between empty lines.
    public init(plain text: String) {
        let lines = text.split(omittingEmptySubsequences: false) { $0 == "\n" || $0 == "\r\n" }
        blocks = lines.split { $0.trimmed.isEmpty }.map { lines in
            Block(kind: .paragraph, runs: [Run(text: lines.joined(separator: "\n"))])
        }
    }

    public var isEmpty: Bool { blocks.isEmpty }

    /// Without any form.
    public var plain: String {
        written { block, number in
            switch block.kind {
            case .bullet: "- \(block.text)"
            case .number: "\(number). \(block.text)"
            case .task(let isDone): "[\(isDone ? "x" : " ")] \(block.text)"
            case .line: "—"
            case .paragraph, .quote, .heading, .code: block.text
            }
        }
    }

    /// The first line with words in it.
    public var firstLine: String {
        let lines = blocks.lazy.flatMap { $0.text.split(separator: "\n") }.map(\.trimmed)
        return lines.first { !$0.isEmpty } ?? ""
    }

    /// Blocks between empty lines, the items of a list on lines that follow each other.
    /// - Parameter write: takes a block, and its number in its list.
    func written(_ write: (Block, Int) -> String) -> String { parts(write).joined() }

    /// The text of each block, after the line breaks that separate it from the previous one.
    func parts(_ write: (Block, Int) -> String) -> [String] {
        var parts: [String] = []
        // By depth: a list inside an item has numbers of its own.
        var numbers: [Int] = []
        var last: Block?
        for block in blocks {
            if block.isItem {
                numbers = Array(numbers.prefix(block.depth + 1))
                while numbers.count <= block.depth { numbers.append(0) }
                numbers[block.depth] = block.kind == .number ? numbers[block.depth] + 1 : 0
            } else {
                numbers = []
            }
            let separator = last.map { $0.isItem && block.isItem ? "\n" : "\n\n" } ?? ""
            parts.append(separator + write(block, block.isItem ? numbers[block.depth] : 0))
            last = block
        }
        return parts
    }

    /// The blocks with the items that lie deeper inside those before them.
    /// - Parameter depth: of the deepest list that the platform takes.
    func tree(depth: Int) -> [Branch] {
        let limited = blocks.map { block in
            var block = block
            block.depth = min(block.depth, depth)
            return block
        }
        return Self.tree(limited[...])
    }

    private static func tree(_ blocks: ArraySlice<Block>) -> [Branch] {
        var branches: [Branch] = []
        var rest = blocks
        while let block = rest.popFirst() {
            let inner = rest.prefix { $0.depth > block.depth }
            rest = rest.dropFirst(inner.count)
            branches.append(Branch(block: block, branches: tree(inner)))
        }
        return branches
    }

    /// Text between marks that must touch words: blanks at its ends stay outside.
    static func marked(_ text: String, _ marks: [String]) -> String {
        let inner = text.trimmed
        guard !inner.isEmpty, !marks.isEmpty else { return text }
        let head = String(text.prefix { $0.isASCII && $0.isWhitespace })
        let tail = String(text.reversed().prefix { $0.isASCII && $0.isWhitespace }.reversed())
        return head + marks.joined() + inner + marks.reversed().joined() + tail
    }

    /// Pieces of at most so many UTF-16 units, as platforms count them.
    public static func pieces(of text: String, atMost limit: Int) -> [String] {
        guard text.utf16.count > limit else { return text.isEmpty ? [] : [text] }
        var pieces: [String] = []
        var (piece, count) = ("", 0)
        func add(_ character: Character, units: Int) {
            if count + units > limit, !piece.isEmpty {
                pieces.append(piece)
                (piece, count) = ("", 0)
            }
            piece.append(character)
            count += units
        }
        for character in text {
            let units = String(character).utf16.count
            if units <= limit {
                add(character, units: units)
            } else {
                // One character can have any number of combining marks.
                for scalar in character.unicodeScalars { add(Character(scalar), units: UTF16.width(scalar)) }
            }
        }
        return pieces + [piece]
    }
}
