import Testing

@testable import AgentRuntime

@Suite("Reports for a terminal")
struct PlainReportTests {
    @Test("every sign that was made harmless for viewers is itself again")
    func signs() {
        let signs = String(String.UnicodeScalarView((UInt8(32)...126).map { Unicode.Scalar($0) }))
        for text in [signs, #"\\[1m\] &lt; `Raft`"#, "&amp;lt;", #"ends with \"#] {
            #expect(PlainReport.text(SafeMarkdown.text(text)) == text)
        }
    }

    @Test(
        "code is left alone, and a sign that ends a line goes",
        arguments: [
            (
                "created_at &gt;= day \u{2014} `a &gt; \\[b\\]`\\\n   next",
                "created_at >= day \u{2014} `a &gt; \\[b\\]`\n   next"
            ),
            ("``a `b` &lt;`` &lt;", "``a `b` &lt;`` <"), ("`open &lt;b>", "`open <b>"),
            ("```\n&lt;\\\n```\n&lt;", "```\n&lt;\\\n```\n<"), ("   ``` ```\n&lt;", "   ``` ```\n<"),
            ("snake\\_case &copy;", "snake\\_case &copy;"),
        ])
    func code(input: String, expected: String) { #expect(PlainReport.text(input) == expected) }
}
