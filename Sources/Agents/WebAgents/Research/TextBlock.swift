import AnalysisKit

/// A paragraph, list item, table row or code sample of a page, on one line.
struct TextBlock: Sendable {
    enum Kind: Sendable { case prose, row, code }

    var text: String
    var kind = Kind.prose
    /// The headings above it, the outermost first.
    var headings: [String] = []

    /// Reads plain text, with the headings and tables of Markdown.
    static func blocks(ofPlainText text: String) -> [TextBlock] {
        var blocks: [TextBlock] = []
        var outline = HeadingOutline()
        var columns: [String]?
        var isCode = false
        var continuesBlock = false
        for written in text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline) {
            let line = written.singleSpaced
            let level = line.prefix { $0 == "#" }.count
            let continues = continuesBlock && !line.hasPrefix("- ") && !line.hasPrefix("* ")
            continuesBlock = false
            if line.isEmpty {
                columns = nil
            } else if line.hasPrefix("```") {
                isCode.toggle()
            } else if !isCode, (1...6).contains(level), line.dropFirst(level).hasPrefix(" ") {
                outline.add(line.dropFirst(level).singleSpaced, level: level)
            } else if !isCode, line.hasPrefix("|") {
                let cells = line.split(separator: "|", omittingEmptySubsequences: false).map(\.singleSpaced)
                if let columns, !line.allSatisfy({ "|-: ".contains($0) }) {
                    let row = PageTable.row(cells, columns: columns)
                    blocks.append(TextBlock(text: row, kind: .row, headings: outline.headings))
                }
                columns = columns ?? cells
            } else {
                if continues {
                    blocks[blocks.count - 1].text += " " + line
                } else {
                    blocks.append(TextBlock(text: line, kind: isCode ? .code : .prose, headings: outline.headings))
                }
                continuesBlock = true
            }
        }
        return blocks
    }
}

/// The headings that apply at the current position of a document.
struct HeadingOutline {
    static let headingBytes = 160

    private(set) var headings: [String] = []
    private var levels: [Int] = []

    mutating func add(_ heading: String, level: Int) {
        guard !heading.isEmpty else { return }
        levels = levels.filter { $0 < level } + [level]
        headings = headings.prefix(levels.count - 1) + [heading.shortened(toBytes: Self.headingBytes)]
    }
}

extension StringProtocol {
    var singleSpaced: String { split(whereSeparator: \.isWhitespace).joined(separator: " ") }
}
