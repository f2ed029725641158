import Egress
import JSON
import LoopbackServer
import PlantedFaults
import TestSupport
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import WebAgents

@Suite("Research")
struct ResearchAgentTests {
    private func ask(_ parameters: [String: JSONValue], target: String? = nil) async throws -> (AgentResult, Evidence) {
        let folder = try TemporaryFolder()
        let context = AgentContext(
            workspace: try Workspace(roots: [folder.path]), threads: testThreads, client: testClient)
        let input = AgentInput(target: target, parameters: parameters)
        let result = try await Agent(.research()).run(input, in: context)
        return (result, try await run(ResearchTool(), input.arguments, in: folder))
    }

    @Test("the sentence that answers a question is quoted first, with its page and passage")
    func answers() async throws {
        let server = try ResearchSamples.library()
        defer { server.stop() }
        let names = ResearchSamples.pages.keys.sorted()
        let pages = JSONValue.string(names.map { server.url($0) }.joined(separator: " "))
        var (planted, found): (Set<Planted>, Set<Planted>) = ([], [])
        for (question, page, passage) in ResearchSamples.questions {
            planted.insert(Planted(question, page, passage))
            let evidence = try await ask(["question": .string(question), "pages": pages]).1
            let citation = try #require(evidence.tables.first?.rows.first?.last).split(separator: ", passage ").map {
                Int($0) ?? 0
            }
            found.insert(Planted(question, names[citation[0] - 1], citation[1]))
            let text = evidence.tables.flatMap(\.rows).joined().joined(separator: " ")
            #expect(!text.contains("Book") && !text.contains("track("), "what surrounds a page was quoted")
        }
        let score = DetectionScore(planted: planted, found: found)
        print("research_agent: \(score)")
        #expect(score.isPerfect, "\(score)")
    }

    @Test("a page is summed up without a question, and every sentence of the summary stands in it")
    func summary() async throws {
        let server = try ResearchSamples.library()
        defer { server.stop() }
        let (result, evidence) = try await ask([:], target: server.url("/tides"))
        let summary = try #require(result.artifacts.first { $0.name == "summary.md" })
        #expect(result.success && result.findings.isEmpty)
        let rows = try #require(evidence.tables.first).rows
        #expect(rows.count >= 4)
        let text = ResearchSamples.pages["/tides"] ?? ""
        for row in rows {
            #expect(text.contains(row[0]), "\(row[0])")
            #expect(row[2].hasPrefix("1, passage "))
            #expect(summary.content.contains("- \(row[0]) — \(row[1]) (\(row[2]))"))
        }
    }

    @Test("pages that are gone or empty are named, and the others still read")
    func unread() async throws {
        let server = try ResearchSamples.library()
        defer { server.stop() }
        let pages = ["/gone", "/bread", "/app"].map { server.url($0) }
        let result = try await ask([
            "question": "How warm is an oven for bread?", "pages": .string(pages.joined(separator: "\n")),
        ]).0
        #expect(
            Set(result.findings.map(Planted.init)) == [
                Planted("research.unread-source", pages[0], 1), Planted("research.unread-source", pages[2], 1),
            ])
        #expect(result.success && result.output.contains("240"))
        let nothing = try await ask([:], target: server.url("/gone")).0
        #expect(!nothing.success && nothing.summary.contains("\(server.url("/gone")): answered 404"))
    }

    @Test("where every page is out of reach for now, the tool fails in a way that passes")
    func away() async throws {
        let server = try ResearchSamples.library()
        let page = server.url("/tides")
        server.stop()
        do {
            _ = try await run(ResearchTool(), ["target": .string(page)], in: try TemporaryFolder())
            Issue.record("a stopped server has answered")
        } catch let error as AgentError {
            #expect(error.mayPass)
        }
    }

    @Test("arXiv, GitHub, npm and crates.io are asked in their own ways")
    func search() async throws {
        let asked = Journal<String>()
        let server = try LoopbackServer { connection, request in
            asked.add(request.target)
            let path = String(request.target.prefix { $0 != "?" })
            try connection.respond(
                ResearchSamples.answers[path] == nil ? 404 : 200, headers: [], ResearchSamples.answers[path] ?? "")
            return .keep
        }
        defer { server.stop() }
        let base = JSONValue.string(server.url(""))
        let (result, _) = try await ask([
            "question": "Which rate limiters are there?", "arxiv_url": base, "github_url": base, "npm_url": base,
            "crates_url": base,
        ])
        #expect(
            Set(asked.events) == [
                "/api/query?search_query=all:rate+AND+all:limiter&max_results=10",
                "/search/repositories?q=rate+limiter&per_page=10",
                "/-/v1/search?text=rate+limiter&size=10", "/api/v1/crates?q=rate+limiter&per_page=10",
            ])
        #expect(result.success && result.findings.isEmpty)
        for title in [
            "Fair Rate Limiting at the Edge (2024)", "example/limiter (1,234 stars, archived)", "rate-gate (2.1.0)",
            "governor-like (98,765 downloads)",
        ] {
            #expect(result.output.contains(title), "\(title)")
        }
        let (refused, _) = try await ask([
            "question": "rate limiters", "search": "npm", "npm_url": .string(server.url("/nowhere")),
        ])
        #expect(!refused.success && refused.output.contains("answered 404"))
    }

    @Test("what cannot be asked is refused by name")
    func refused() async throws {
        for (field, parameters) in [
            ("question", [:]), ("pages", ["pages": "file:///etc/passwd"]),
            ("search", ["question": "x", "search": "altavista"]),
            ("arxiv_url", ["question": "tide", "arxiv_url": "gopher://x"]),
            ("pages", ["pages": .string((0...20).map { "https://example.org/\($0)" }.joined(separator: " "))]),
        ] as [(String, [String: JSONValue])] {
            do {
                _ = try await ask(parameters)
                Issue.record("\(parameters) was taken")
            } catch AgentError.invalidInput(let fields) {
                #expect(fields.map(\.field) == ["parameters.\(field)"])
            }
        }
    }

    @Test(
        "a task that asks nothing and names no page is refused before it is accepted",
        arguments: [
            (AgentInput(), ["parameters.question"]),
            (AgentInput(parameters: ["question": " "]), ["parameters.question"]),
            (AgentInput(parameters: ["search": "npm"]), ["parameters.question"]),
            (AgentInput(parameters: ["question": "Why?", "pages": "https://example.org/"]), []),
            (AgentInput(parameters: ["pages": "https://example.org/"]), []),
            (AgentInput(target: "https://example.org/"), []),
        ] as [(AgentInput, [String])])
    func nothingToFindOut(input: AgentInput, fields: [String]) throws {
        let folder = try TemporaryFolder()
        let problems = AgentDeclaration.research().validate(input, in: try Workspace(roots: [folder.path]))
        #expect(problems.map(\.field) == fields)
    }

    @Test("no more pages, passages, sentences and hits than the limits allow")
    func bounds() async throws {
        let server = try ResearchSamples.library()
        defer { server.stop() }
        let folder = try TemporaryFolder()
        var limits = Limits()
        (limits.web.researchPages, limits.web.quotedSentences) = (2, 3)
        let two = JSONValue.string("\(server.url("/tides")) \(server.url("/bread"))")
        let rows = try await run(ResearchTool(), ["pages": two], in: folder, limits: limits).tables[0].rows
        #expect(rows.count == 3)
        limits.web.rankedPassages = 1
        let best = try await run(ResearchTool(), ["pages": two], in: folder, limits: limits).tables[0].rows
        #expect(Set(best.map { $0[2] }).count == 1)
        limits.web.researchPages = 1
        await #expect(throws: AgentError.self) {
            try await run(ResearchTool(), ["pages": two], in: folder, limits: limits)
        }
        let answer = WebPage(
            url: try EgressURL("https://crates.io/"), status: 200, headers: [],
            body: Array(#"{"crates": [{"name": "a"}, {"name": "b"}, {}]}"#.utf8), elapsed: .zero)
        limits.web.searchHits = 1
        #expect(SearchService.crates.hits(answer, limits: limits)?.map(\.title) == ["a (0 downloads)"])
    }

    @Test("markup of any form gives some text or none")
    func anyMarkup() throws {
        let limits = Limits()
        let deep = String(repeating: "<div>", count: 20_000) + "x"
        _ = MarkupElement.html(Array(deep.utf8), charset: nil, limits: limits)
        #expect(MarkupElement.html(Array("<p>caf\u{E9}".utf8), charset: nil, limits: limits)?.text == "café")
        #expect(
            MarkupElement.html([60, 112, 62, 99, 97, 102, 0xE9], charset: "iso-8859-1", limits: limits)?.text == "café")
        let bomb =
            "<!DOCTYPE a [<!ENTITY b \"bbbbbbbbbb\"><!ENTITY c \"&b;&b;&b;&b;\"><!ENTITY f SYSTEM \"file:///etc/passwd\">]><a>&c;&f;</a>"
        #expect(MarkupElement.xml(Array(bomb.utf8), limits: limits)?.text ?? "" == "")
        var few = limits
        few.documentNodes = 3
        #expect(MarkupElement.html(Array("<p>a<p>b<p>c<p>d".utf8), charset: nil, limits: few)?.text == "a")
        var generator = SeededGenerator(seed: 9)
        for _ in 0..<300 {
            var bytes = Array(ResearchSamples.page(ResearchSamples.pages["/tides"] ?? "").utf8)
            for _ in 0..<30 {
                bytes[Int.random(in: bytes.indices, using: &generator)] = UInt8.random(in: 0...255, using: &generator)
            }
            if let root = MarkupElement.html(bytes, charset: nil, limits: limits) { _ = PageReader(root).blocks }
        }
    }

    @Test("sentences end where readers end them")
    func sentences() {
        #expect(
            Words.sentences("Dr. A. Smith came, e.g. by train. \"Really?\" Yes! It cost 3.50 euros.\nA new line") == [
                "Dr. A. Smith came, e.g. by train.", "\"Really?\"", "Yes!", "It cost 3.50 euros.", "A new line",
            ])
    }
}
