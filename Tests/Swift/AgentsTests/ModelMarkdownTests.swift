import CCmark
import TestSupport
import Testing

@testable import AgentRuntime

@Suite("What models write")
struct ModelMarkdownTests {
    @Test("each draft extends the one before, also inside a code block")
    func draftsOnlyGrow() {
        let report = "See this:\n```py\nx = 1\nprint(x, x)\n```\nIf a < b, then `c` holds.\nDone"
        let drafts = report.indices.map { ModelText.draft(String(report[...$0]), isJSON: false).visible }
        for (earlier, later) in zip(drafts, drafts.dropFirst() + [ModelText.accepted(report).visible]) {
            #expect(later.hasPrefix(earlier))
        }
    }

    @Test(
        "it keeps its words and loses what a viewer would run or fetch",
        arguments: [
            ("![x](http://e/?q=1)", "!\\[x](http://e/?q=1)"), ("<script>a</script>", "&lt;script>a&lt;/script>"),
            ("[x](JavaScript:alert(1))", "[x\\](JavaScript:alert(1))"),
            ("[x](javascript&colon;alert)", "[x\\](javascript&colon;alert)"),
            (
                "**bold** [ok](https://e) [a.swift](Sources/a.swift)",
                "**bold** [ok](https://e) [a.swift](Sources/a.swift)"
            ),
            ("The data: 3 rows, in file: a.csv", "The data: 3 rows, in file: a.csv"),
        ])
    func words(input: String, expected: String) { #expect(SafeMarkdown.sanitised(input) == expected) }

    @Test(
        "code stays as it is, and nothing passes for code that a viewer takes for words",
        arguments: [
            ("`<b>` and <b>", "`<b>` and &lt;b>"), ("```\n<b>![x]\n```\n<b>", "```\n<b>![x]\n```\n&lt;b>"),
            ("1. Do:\n   ```\r\n   <b>\n   ```\n<b>", "1. Do:\n   ```\n   <b>\n   ```\n&lt;b>"),
            ("`open <b>", "`open &lt;b>"), ("``` <b> `", "``` &lt;b> `"), ("`\n` <b> `", "`\n` &lt;b> `"),
            ("```\n~~~\n```\n<b>", "```\n~~~\n```\n&lt;b>"), ("```\n<b>", "```\n<b>\n```"),
            ("| ` | <b> ` |", "| ` | &lt;b> ` |"),
        ])
    func code(input: String, expected: String) { #expect(SafeMarkdown.sanitised(input) == expected) }

    @Test("a parser of Markdown finds no HTML, no image and no other link in it, whatever it was")
    func parsed() {
        let seed = UInt64.random(in: 0 ... .max)
        var random = SeededGenerator(seed: seed)
        let parts = [
            "`", "``", "```", "~~~", "\n", "\n", "\n\n", " ", "   ", "    ", "\t", "- ", "1. ", "> ", "\\", "a",
            "<img src=x>",
            "![a](http://e)", "[a]", "(", ")", "(data:x)", "(data&colon;x)", "\"", ":", "http://e", "&lt;",
        ]
        for _ in 0..<20_000 {
            let text = (0..<random.below(24)).map { _ in random.element(of: parts) }.joined()
            let safe = SafeMarkdown.sanitised(text)
            #expect(Self.dangers(in: safe) == [], "seed \(seed): \(text.debugDescription)")
            #expect(SafeMarkdown.sanitised(safe) == safe, "seed \(seed): \(text.debugDescription)")
        }
    }

    private static func dangers(in markdown: String) -> [String] {
        let root = cmark_parse_document(markdown, markdown.utf8.count, CMARK_OPT_DEFAULT)
        defer { cmark_node_free(root) }
        let walk = cmark_iter_new(root)
        defer { cmark_iter_free(walk) }
        var found: [String] = []
        while cmark_iter_next(walk) != CMARK_EVENT_DONE {
            let node = cmark_iter_get_node(walk)
            switch cmark_node_get_type(node) {
            case CMARK_NODE_HTML_BLOCK, CMARK_NODE_HTML_INLINE: found.append("HTML")
            case CMARK_NODE_IMAGE: found.append("an image")
            case CMARK_NODE_LINK:
                let address = cmark_node_get_url(node).map { String(cString: $0) } ?? ""
                if address.contains(":"), !address.hasPrefix("http://") { found.append(address) }
            default: break
            }
        }
        return found
    }
}
