import AnalysisKit

/// A model's Markdown without what a viewer would run or fetch: HTML, images, and links that are no web addresses.
///
/// What the model has read may have steered it. So code stays as it is only where every viewer takes it for code; in
/// doubt it is made harmless like all else, and shows `&lt;` at worst. What was made harmless once stays as it is.
struct ModelMarkdown {
    /// Where the next line stands; nil outside of blocks of code.
    private var block: CodeBlock?
    /// From the first line on that viewers may read as the beginning or the end of a block, and others not.
    private var isDoubtful = false
    /// A mark without its counterpart may have one on a later line, up to the next empty one.
    private var hasOpenMark = false

    /// - Parameter lines: without their ends and without control characters.
    /// - Parameter isComplete: false if more lines may follow, so that a code block stays open.
    static func harmless(_ lines: [String], isComplete: Bool) -> String {
        var reader = ModelMarkdown()
        var read = lines.map { String(decoding: reader.read(Array($0.utf8)), as: UTF8.self) }
        // What stands below is no code.
        if isComplete, let block = reader.block { read.append(block.end) }
        return read.joined(separator: "\n")
    }

    private mutating func read(_ line: [UInt8]) -> [UInt8] {
        if let block {
            switch block.place(of: line) {
            case .inside: return line
            case .end:
                self.block = nil
                return line
            case .unknown: (self.block, isDoubtful) = (nil, true)
            }
        }
        if line.allSatisfy(Ascii.isSpace) { hasOpenMark = false }
        if !isDoubtful, let opened = CodeBlock(openedBy: line[...]) {
            hasOpenMark = false
            // Further in it depends on lists and quotations whether it is one, and where it ends.
            if opened.isCertain {
                block = opened
                return line
            }
            isDoubtful = true
        }
        return words(line)
    }

    private mutating func words(_ line: [UInt8]) -> [UInt8] {
        var (safe, position) = ([UInt8](), 0)
        while position < line.count {
            let (byte, next) = (line[position], position + 1 < line.count ? line[position + 1] : Ascii.space)
            var taken = 1
            switch byte {
            case Ascii.backslash where next != UInt8(ascii: "<") && Ascii.isSign(next):
                taken = 2
                safe += [byte, next]
            // The entity needs no escape.
            case Ascii.backslash where next == UInt8(ascii: "<"): break
            case UInt8(ascii: "<"): safe += Array("&lt;".utf8)
            case UInt8(ascii: "!") where next == Ascii.openBracket:
                taken = 2
                safe += Array("!\\[".utf8)
            case Ascii.closeBracket where !isHarmlessEnd(line[(position + 1)...]): safe += Array("\\]".utf8)
            case Ascii.backtick:
                taken = code(line[position...])
                safe += line[position..<position + taken]
            default: safe.append(byte)
            }
            position += taken
        }
        return safe
    }

    /// How many bytes of a text that begins with marks are code, or else are these marks.
    private mutating func code(_ text: ArraySlice<UInt8>) -> Int {
        let marks = text.prefix { $0 == Ascii.backtick }.count
        guard !isDoubtful, !hasOpenMark else { return marks }
        var rest = text.dropFirst(marks)
        // Where a table's cell ends, its code does too.
        while let start = rest.firstIndex(where: { $0 == Ascii.backtick || $0 == UInt8(ascii: "|") }),
            text[start] == Ascii.backtick
        {
            rest = text[start...].drop { $0 == Ascii.backtick }
            if rest.startIndex - start == marks { return rest.startIndex - text.startIndex }
        }
        hasOpenMark = true
        return marks
    }

    /// - Parameter rest: what follows a closing bracket.
    private func isHarmlessEnd(_ rest: ArraySlice<UInt8>) -> Bool {
        // What a name in brackets leads to could stand anywhere.
        guard rest.first != UInt8(ascii: ":") else { return false }
        guard rest.first == Ascii.openParenthesis else { return true }
        guard let end = rest.firstIndex(of: Ascii.closeParenthesis) else { return false }
        let address = rest[..<end].dropFirst().map(Ascii.lowercased)
        // Behind an escape, or in a title, there is room for another reading.
        guard address.allSatisfy({ $0 > Ascii.space && !"(`\\<".utf8.contains($0) }) else { return false }
        return ["https://", "http://"].contains { address.starts(with: $0.utf8) }
            || !address.contains { $0 == UInt8(ascii: ":") || $0 == UInt8(ascii: "&") }
    }
}

/// A block of code between lines of marks.
private struct CodeBlock {
    enum Place {
        case inside
        case end
        /// It depends on what the block stands in.
        case unknown
    }

    /// Before the marks that have opened it.
    private let indentation: ArraySlice<UInt8>
    private let marks: ArraySlice<UInt8>

    /// Up to here marks open a block wherever they stand.
    private static let certainIndentation = 3

    /// Nil where a line cannot open one, whatever list or quotation it stands in.
    init?(openedBy line: ArraySlice<UInt8>) {
        let text = line.drop { Ascii.isSpace($0) || Ascii.isDigit($0) || ">*+-.)".utf8.contains($0) }
        guard let mark = text.first, mark == Ascii.backtick || mark == UInt8(ascii: "~") else { return nil }
        marks = text.prefix { $0 == mark }
        indentation = line[..<text.startIndex]
        // With marks behind it as well it is code within a line.
        guard marks.count >= 3, mark != Ascii.backtick || !text[marks.endIndex...].contains(mark) else { return nil }
    }

    var isCertain: Bool {
        indentation.count <= Self.certainIndentation && indentation.allSatisfy { $0 == Ascii.space }
    }

    /// The line that ends it.
    var end: String { String(decoding: indentation + marks, as: UTF8.self) }

    func place(of line: [UInt8]) -> Place {
        let text = line.drop { $0 == Ascii.space }
        guard !text.allSatisfy(Ascii.isSpace) else { return .inside }
        // A tab reaches further than any block that is certain.
        let isFarIn = text.startIndex > Self.certainIndentation || text.first == Ascii.tab
        guard isFarIn || text.startIndex >= indentation.count else { return .unknown }
        let signs = text.drop(while: Ascii.isSpace)
        let rest = signs.drop { $0 == marks.first }
        guard signs.count - rest.count >= marks.count, rest.allSatisfy(Ascii.isSpace) else { return .inside }
        return isFarIn ? (indentation.isEmpty ? .inside : .unknown) : .end
    }
}
