import AnalysisKit
import CCmark

/// What the checks ask of a Markdown document, as CommonMark reads it.
struct MarkdownDocument: Sendable {
    struct Heading: Sendable {
        var level: Int
        var text: String
        var line: Int
    }

    struct Link: Sendable {
        /// As written, escapes resolved.
        var destination: String
        var line: Int
    }

    struct CodeBlock: Sendable {
        /// The first word behind the opening fence; empty where there is none.
        var language: String
        var code: String
        /// The line of the opening fence.
        var line: Int
        /// Told by indentation instead.
        var isFenced: Bool
        var isClosed: Bool
    }

    var headings: [Heading] = []
    /// Links and images, those in HTML included.
    var links: [Link] = []
    var codeBlocks: [CodeBlock] = []
    /// The lines on which paragraphs begin that are more than links and images.
    var paragraphs: [Int] = []
    /// The names that links to a part of the document can use, as `MarkdownAnchor` compares them.
    var anchors: Set<String> = []
    /// A site generator inserts other files or API references, which bring anchors of their own.
    var hasGeneratedParts = false

    /// - Parameter bytes: at most `Limits.markdownBytes`, for the parser cannot be interrupted.
    init(_ bytes: [UInt8]) {
        guard !bytes.isEmpty else { return }
        let text = Self.withoutFrontMatter(bytes)
        var reader = MarkdownReader(bytes: text)
        let root = text.withUnsafeBufferPointer { buffer in
            buffer.withMemoryRebound(to: CChar.self) {
                cmark_parse_document($0.baseAddress, $0.count, CMARK_OPT_SOURCEPOS)
            }
        }
        guard let root, let walk = cmark_iter_new(root) else { return }
        defer {
            cmark_iter_free(walk)
            cmark_node_free(root)
        }
        while true {
            let event = cmark_iter_next(walk)
            guard event != CMARK_EVENT_DONE, let node = cmark_iter_get_node(walk) else { break }
            reader.take(node, isEntered: event == CMARK_EVENT_ENTER)
        }
        self = reader.document
        hasGeneratedParts = [
            "\n::: ", "--8<--", "{% include", "{{#include", "{include}", "{eval-rst}", "{{<", "{: #", "{:#",
        ]
            .contains { ByteSearch.contains($0, in: bytes) }
    }

    init() {}

    /// The lines between two `---` at the beginning belong to a site generator. They stay, blank, so that lines keep
    /// their numbers.
    private static func withoutFrontMatter(_ bytes: [UInt8]) -> [UInt8] {
        guard bytes.starts(with: Array("---\n".utf8)),
            let end = ByteSearch.first(Array("\n---\n".utf8), in: bytes.dropFirst(3))
        else { return bytes }
        var text = bytes
        for position in 0..<min(text.count, end + 3 + 4) where text[position] != Ascii.newline {
            text[position] = Ascii.space
        }
        return text
    }
}
