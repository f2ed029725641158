import JSON
import LoopbackServer
import TestSupport
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import WebAgents

@Suite("Research on manuals")
struct ResearchReadingTests {
    private static let manual = """
        <h1>Store</h1><h2>Quotas<a href="#quotas">¶</a></h2><p>The following table lists the buckets of each plan.</p>
        <table><tr><th>Plan<th>Item<th>Quota<tr><td rowspan=2>free<td>users<td>3<tr><td>buckets<td>12
        <tr><td>team<td>buckets<td>10<sup>4</sup></table>
        <h2 id="cookies">Cookies</h2><p>The maximum size is 2<sup>n+1</sup> bytes<sup><a href="#note">1</a></sup>.</p>
        <h2>Options</h2><dl><dt>read_timeout<dd>Works like write_timeout for downloads. The default is 5 seconds.
        <dt>write_timeout<dd>Stops an upload that is too slow. The default is 40 seconds.</dl>
        <p>Options are reloaded after a hangup signal.</p>
        """

    private func site(requests: Journal<String> = Journal()) throws -> LoopbackServer {
        let links = ["guide", "private/buckets", "buckets.zip", "buckets?delete=1", "logout", "gone"]
        let pages = [
            "/": links.map { "<li><a href='\($0)'>More</a>" }.joined(), "/manual": Self.manual,
            "/guide/": "<a href='../manual#quotas'>Buckets</a>", "/robots.txt": "User-agent: *\nDisallow: /private",
        ]
        return try LoopbackServer { connection, request in
            requests.add(request.target)
            if let page = pages[request.target] {
                try connection.respond(headers: ["Content-Type: text/html"], page)
            } else if request.target == "/guide" {
                try connection.respond(301, headers: ["Location: /guide/"])
            } else {
                try connection.respond(404)
            }
            return .keep
        }
    }

    @Test(
        "the first quotation answers the question and names its section",
        arguments: [
            ("How many buckets does the free plan have?", "Plan: free; Item: buckets; Quota: 12", "Store › Quotas"),
            ("How many buckets can a team have?", "Plan: team; Item: buckets; Quota: 10^4", "Store › Quotas"),
            ("What is the largest cookie?", "The maximum size is 2^(n+1) bytes[1].", "Store › Cookies"),
            ("What is the default of write_timeout?", "The default is 40 seconds.", "Options › write_timeout"),
            ("How do I reload?", "Options are reloaded after a hangup signal.", "Store › Options"),
        ])
    func firstQuotation(question: String, sentence: String, section: String) async throws {
        let server = try site()
        defer { server.stop() }
        let arguments: JSONValue = ["question": .string(question), "target": .string(server.url("/manual"))]
        let evidence = try await run(ResearchTool(), arguments, in: try TemporaryFolder())
        #expect(evidence.tables.first?.rows.first?.prefix(2) == [sentence, section])
    }

    @Test("links to the site's pages are followed once, unless that is switched off", arguments: [true, false])
    func links(follows: Bool) async throws {
        let requests = Journal<String>()
        let server = try site(requests: requests)
        defer { server.stop() }
        let folder = try TemporaryFolder()
        let context = ToolContext(
            workspace: try Workspace(roots: [folder.path]), threads: testThreads, client: testClient)
        let arguments: JSONValue = [
            "question": "How many buckets?", "target": .string(server.url()), "follow_links": .bool(follows),
        ]
        #expect(try await ResearchTool().run(arguments, in: context).findings.isEmpty == follows)
        let documents = try await ResearchTool().run(arguments, in: context).documents.map {
            (url: $0.name, text: $0.content)
        }
        let linked = follows ? ["/gone", "/guide", "/guide/", "/manual", "/robots.txt"] : []
        #expect(requests.events.sorted() == ["/"] + linked)
        #expect(documents.map(\.url) == (follows ? [server.url("/manual")] : []))
        #expect(documents.allSatisfy { $0.text.contains("\n### write_timeout\nStops an upload") })
    }

    @Test("neither a link nor a redirect leads to another origin")
    func otherOrigin() async throws {
        let other = try site()
        defer { other.stop() }
        let server = try LoopbackServer { connection, request in
            try connection.respond(
                request.target == "/moved" ? 302 : 200, headers: ["Location: \(other.url())"],
                "<a href='\(other.url())'>Buckets</a><a href='/moved'>Buckets</a>")
            return .keep
        }
        defer { server.stop() }
        let arguments: JSONValue = ["question": "buckets", "target": .string(server.url())]
        _ = try await run(ResearchTool(), arguments, in: try TemporaryFolder())
        #expect(other.accepted == 0)
    }

    @Test("plain text keeps the headings and rows of Markdown")
    func markdown() {
        let blocks = TextBlock.blocks(ofPlainText: "# A\none\ntwo\n## B\n| Key | Size |\n|---|---|\n| id | 8 |\n")
        #expect(blocks.map(\.text) == ["one two", "Key: id; Size: 8"])
        #expect(blocks.map(\.headings) == [["A"], ["A", "B"]])
    }
}
