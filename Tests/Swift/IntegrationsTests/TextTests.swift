import CCmark
import Glibc
import Integrations
import JSON
import Testing

@Suite struct TextTests {
    static let hostile: [String] = [
        "**bold** _it_ ~~gone~~ `code`", "[a](https://evil.test) ![b](https://evil.test/b.png)", "<https://evil.test>",
        "https://evil.test www.evil.test me@evil.test", "<img src=x> <!-- amas:\(marker) -->", "<div>\n@ada\n</div>",
        "@ada @acme/team &#64;ada #12 acme/shop#3 GH-4", "<!channel> <@U1> <https://evil.test|x> <\u{301}!here>",
        "\n\n# head\n- item\n1. one\n> quote\n---", "```\nfence", "    indented", "- [x] done", "[x] done", "1) one",
        "a | b\n-|-\n`x|@ada [l](https://evil.test)` | y", "[r]\n\n[r]: https://evil.test", "\\", "=",
        "x) [y](//evil.test",
        "``` a&#10;```&#10;@ada\nb\n```", "[`a`]()`@ada`", "[@](x)ada",
        "&#126;~~\n\n```\n~~~\n[l](https://evil.test)\n```",
    ]

    private func html(_ markdown: String) -> String {
        guard let text = cmark_markdown_to_html(markdown, markdown.utf8.count, CMARK_OPT_UNSAFE) else { return "" }
        defer { free(text) }
        return String(cString: text)
    }

    /// What GitHub would link or notify outside code.
    private func hasReference(_ html: String) -> Bool {
        html.replacing(/(?s)<code[^>]*>.*?<\/code>/, with: " ")
            .contains(/<a |<img|<div|<!-- amas|@\w|#\d|GH-\d|:\/\/|www\./.matchingSemantics(.unicodeScalar))
    }

    private func github(_ markdown: String) throws -> String {
        try Integration(.github, ["repositories": ["acme/shop"]])
            .perform("add_comment", ["number": 1, "body": .string(markdown)]).body.string("body")
    }

    @Test(arguments: hostile, ["%", "a % b", "# %", "- %", "> %", "**a % b**", "a\n%"])
    func escapedTextStaysText(_ text: String, _ template: String) throws {
        let (markdown, neutral) = (
            template.replacing("%", with: MarkdownText.escaped(text)), template.replacing("%", with: "x")
        )
        func tags(_ markdown: String) -> [Substring] { html(markdown).matches(of: /<[^>]*>/).map(\.output) }
        #expect(tags(markdown) == tags(neutral))
        #expect(!hasReference(html(markdown)))
        let rich = RichText(markdown: markdown)
        #expect(
            rich.plain.replacing("\u{200B}", with: "") == RichText(markdown: neutral).plain.replacing("x", with: text))
        let posted = String(try github(markdown).drop { $0 != "\n" })
        #expect(tags(posted).filter { $0 != "<br>" } == tags(neutral) && !hasReference(html(posted)))
    }

    @Test(
        arguments: hostile + ["https://evil.test", "//evil.test", "mailto:a"], ["`%`", "```\n%\n```", "[a](%)", "<%>"])
    func escapedTextCannotLeaveCodeOrBecomeALink(_ text: String, _ template: String) throws {
        let posted = try github(template.replacing("%", with: MarkdownText.escaped(text))).drop { $0 != "\n" }
        #expect(!hasReference(html(String(posted))))
    }

    @Test(arguments: ["src/a_b.py:12", "acme/shop-2", "It works, 100%."])
    func ordinaryValuesAreUnchanged(_ text: String) { #expect(MarkdownText.escaped(text) == text) }

    @Test(arguments: hostile)
    func reportsLoseTheirLinks(_ text: String) throws {
        let report = MarkdownText.withoutLinks(text)
        #expect(!hasReference(html(report)))
        #expect(!hasReference(html(String(try github(report).drop { $0 != "\n" }))))
    }

    @Test(arguments: [
        "# Title\n\n**Bold** and `@Override`", "| a | b |\n|---|---|\n| c \\| d | \\~e\\~ |",
        "``` java\n@Test <T>\n```",
        "  - a\n      - b",
    ])
    func reportsKeepTheirFormatting(_ text: String) { #expect(MarkdownText.withoutLinks(text) == text) }

    @Test func randomMarkupLosesItsLinks() {
        let parts =
            Self.hostile + [
                "\n", "\n\n", "`", "``", "```", "~~~", "*", "_", "- ", "> ", "    ", "&#32;", "[", "](", "<",
            ]
        var state: UInt64 = 1
        for _ in 0..<1_000 {
            let text = (0..<6).map { _ in
                state = state &* 6_364_136_223_846_793_005 &+ 1
                return parts[Int(state >> 33) % parts.count]
            }.joined()
            #expect(!hasReference(html(MarkdownText.withoutLinks(text))), "\(text.debugDescription)")
        }
    }

    @Test func aTableCellCannotSplitACodeSpan() {
        #expect(MarkdownText.withoutLinks("a | b\n-|-\n`x|@ada` | y").contains("`x\\|@ada`"))
        #expect(MarkdownText.withoutLinks("`ls | wc`") == "`ls | wc`")
    }

    @Test func pathologicalMarkdownDoesNotGrow() {
        let nested = String(repeating: "> ", count: 5_000) + String(repeating: "a\n", count: 5_000)
        let references = "[r]: /\(String(repeating: "a", count: 20_000))\n\n" + String(repeating: "[r] ", count: 5_000)
        for text in [nested, references] { #expect(MarkdownText.withoutLinks(text).utf8.count < 4 * text.utf8.count) }
    }

    @Test func aTemplateKeepsItsLinksButNeverMentions() throws {
        let body = try github("[Task](https://amas.test/t) for #12, @ada")
        #expect(body.hasSuffix("[Task](https://amas.test/t) for \\#12, @\u{200B}ada"))
    }

    @Test(arguments: hostile)
    func slackGetsNoMarkupFromValues(_ text: String) throws {
        let parameters: JSONValue = [
            "channel": "C1", "title": .string(text), "task_id": .string(text),
            "summary": .string(MarkdownText.escaped(text)),
        ]
        let body = try Integration(.slack).perform("task_failed", parameters).body
        #expect(!body.string("text").utf8.contains(UInt8(ascii: "<")) && body["mrkdwn"] == false)
        for object in body.all("text") + body.elements("blocks").flatMap({ $0.elements("elements") })
        where object["type"] == "mrkdwn" {
            #expect(object["verbatim"] == true && !object.string("text").utf8.contains { "<>*~`".utf8.contains($0) })
        }
    }

    @Test(arguments: hostile)
    func notionAndJiraGetNoMarkupFromValues(_ text: String) throws {
        let value = JSONValue.string(MarkdownText.escaped(text))
        let notion = try Integration(.notion).perform("append_blocks", ["page": .string(marker), "content": value]).body
        #expect(Set(notion.all("type")) == ["paragraph", "text"] && notion.all("link").isEmpty)
        #expect(notion.all("annotations") == [["color": "gray"]])
        let jira = try Integration(.jira).perform("add_comment", ["issue": "A-1", "body": value]).body
        #expect(
            Set(jira.all("type")).isSubset(of: ["doc", "paragraph", "text", "hardBreak"]) && jira.all("marks").isEmpty)
    }

    /// A unit and how often it is repeated.
    static let long: [(String, Int)] = [
        ("&", 70_000), ("😀", 40_000), ("\u{301}", 80_000), ("**a** [b](https://a.test) ", 4_000),
        ("abcdefgh\n\n", 8_000),
        ("- abcdefgh\n  - abcdefgh\n", 3_000), ("> abcdefgh\n", 7_000),
    ]

    @Test(arguments: long)
    func longTextFitsEachPlatform(_ unit: String, _ count: Int) throws {
        let markdown = "x\n\n" + String(repeating: unit, count: count)
        let comment = try github(markdown)
        #expect(comment.utf16.count <= 65_536 && comment.utf16.count > 10_000 && comment.hasSuffix("(shortened)"))
        #expect(comment.hasPrefix("<!-- amas:\(marker) -->"))

        let text = JSONValue.string(markdown)
        let slack = try Integration(.slack).perform(
            "task_completed", ["channel": "C1", "title": text, "summary": text]
        ).body
        let sizes = slack.elements("blocks").map { $0.string("text.text").utf16.count }
        #expect((2...50).contains(sizes.count) && sizes[0] <= 150 && sizes.allSatisfy((1...3_000).contains))

        let jira = try Integration(.jira).perform("add_comment", ["issue": "A-1", "body": text]).body[path: "body"]
        #expect((10_000...32_767).contains(jira.written().count) && jira.all("text").last == "amas:\(marker)")
        #expect(!jira.all("text").contains(""))
    }

    @Test(arguments: [("😀", 150_000), ("**a** b ", 400), ("a\n\n", 250), ("  - a\n", 150), ("- a\n  - b\n", 120)])
    func notionGetsAllOfALongTextWithinItsLimits(_ unit: String, _ count: Int) throws {
        let markdown = "- x\n" + String(repeating: unit, count: count)
        let run = try Integration(.notion).perform(
            "append_blocks", ["page": .string(marker), "content": .string(markdown)],
            Array(repeating: reply([:]), count: 9))
        #expect(run.outcome == .done)
        var sent = ""
        for write in run.writes {
            #expect(write.body.count <= 500_000 && write.json.all("object").count <= 1_000)
            #expect(
                (write.json.all("children") + write.json.all("rich_text")).allSatisfy {
                    $0.arrayValue?.count ?? 0 <= 100
                })
            let texts = write.json.all("content").compactMap(\.stringValue)
            #expect(texts.allSatisfy { $0.utf16.count <= 2_000 })
            sent += texts.dropLast().joined()
        }
        // A nested list comes before its parent's text in the JSON.
        let expected = markdown.filter { !$0.isWhitespace && $0 != "*" && $0 != "-" }
        #expect(sent.filter { !$0.isWhitespace }.sorted() == expected.sorted())
    }
}
