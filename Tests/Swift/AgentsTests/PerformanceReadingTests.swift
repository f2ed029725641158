import JSON
import PlantedFaults
import TestSupport
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import OpsAgents

@Suite("Reading of logs, plans and SQL")
struct PerformanceReadingTests {
    private static let common = #"10.0.0.1 - anna [18/Dec/2026:10:00:00 +0100] "GET /a/17?b=1 HTTP/1.1" 200 512"#

    @Test(
        "a request is read from what each server writes",
        arguments: [
            (common + " 0.250", "GET /a/:id", 250.0),
            (common + #" "-" "Mozilla/5.0 (X11; \"Linux\")" 250000"#, "GET /a/:id", 250),
            (common + #" "-" "curl/8.5" rt=0.250 uct="0.001" urt="0.249""#, "GET /a/:id", 250),
            (common + " 250ms", "GET /a/:id", 250),
            (
                #"{"level":"info","ts":1797674400.1,"request":{"method":"GET","uri":"/a/17"},"duration":0.25,"status":200}"#,
                "GET /a/:id", 250
            ),
            (
                #"{"level":30,"time":1797674400000,"req":{"method":"GET","url":"/a/17"},"res":{"statusCode":200},"responseTime":250,"msg":"request completed"}"#,
                "GET /a/:id", 250
            ),
            (
                #"{"Duration":250000000,"RequestMethod":"GET","RequestPath":"/a/17","DownstreamStatus":200}"#,
                "GET /a/:id", 250
            ),
            (
                #"{"timestamp":"2026-12-18T10:00:00Z","http.route":"/a/{id}","http.method":"get","duration_ms":250}"#,
                "GET /a/{id}", 250
            ),
            // As AMAS itself writes it.
            (
                #"{"timestamp":"2026-12-18T10:00:00.1Z","level":"info","logger":"api","message":"request","metadata":"#
                    + #"{"duration_ms":250,"http.request.method":"GET","http.response.status_code":200,"#
                    + #""http.route":"/a/{id}","url.path":"/a/17"}}"#,
                "GET /a/{id}", 250
            ),
            (#"{"time":"2026-12-18T10:00:00Z","msg":"job done","elapsed":"250ms"}"#, "job done", 250),
        ])
    func forms(line: String, route: String, milliseconds: Double) throws {
        let log = try requestLog(line)
        #expect(log.routes.map(\.name) == [route])
        #expect(log.entries.map { ($0.milliseconds * 1_000).rounded() / 1_000 } == [milliseconds])
        #expect(log.entries.allSatisfy { !$0.isError })
    }

    @Test("lines that are no requests, or half of one, are passed by")
    func strays() throws {
        let lines = [
            "", "[", "[]", "{", "{}", #"{"duration":1}"#, #"{"duration":1e300,"path":"/"}"#,
            #"{"duration":-1,"path":"/"}"#,
            "x [18/Dec/2026:10:00:00", Self.common, Self.common + " -", Self.common + " 1e999",
            "x [99/Foo/2026:1:1:1 +1] \"\" 200 1 1",
            #"x [18/Dec/2026:10:00:00 +0100] "\"#, "{\"a\":\u{0}}", Self.common + " 0.500",
        ]
        let log = try requestLog(lines.joined(separator: "\n"))
        #expect(log.entries.map(\.position) == [10, 11, 12, 16])
        #expect(log.notes.contains { $0.contains("skipped 11 lines") })
        for length in 0..<Self.common.utf8.count { _ = try requestLog(String(Self.common.prefix(length)) + " 0.1") }
    }

    @Test("a unit that a log does not tell can be told")
    func unit() throws {
        #expect(try requestLog(Self.common + " 7", ["duration_unit": "ms"]).entries.map(\.milliseconds) == [7])
        let untold = try requestLog(Self.common + " 7")
        #expect(untold.total.requests == 1 && untold.total.timed == 0)
        #expect(untold.notes.contains { $0.contains("ambiguous") })
    }

    @Test("routes beyond the limit are taken together")
    func routes() throws {
        let text = ["a", "b", "c", "b"].map { Self.common.replacing("/a/17", with: "/\($0)") + " 0.1" }.joined(
            separator: "\n")
        func names(_ limit: Int) throws -> [String] {
            var limits = Limits()
            limits.ops.loggedRoutes = limit
            return try requestLog(text, limits: limits).routes.map(\.name)
        }
        #expect(try names(3) == ["GET /a", "GET /b", "GET /c"])
        #expect(try names(2) == ["GET /a", "GET /b", "other routes"])
    }

    @Test("times of logs are moments in UTC")
    func moments() {
        #expect(
            "18/Dec/2026:01:02:03 +0130".withBytes(LoggedRequest.moment)
                == LogMoment.iso(Array("2026-12-17T23:32:03Z".utf8)[...]))
        #expect(LogMoment.iso(Array("2026-12-18 10:00:00,250 UTC".utf8)[...]).map(LogMoment.text) == "12-18 10:00:00")
        #expect(LogMoment.iso(Array("2026-12-18T10:00:00.5+01:00".utf8)[...]) == 1_797_584_400.5)
    }

    @Test("plans say the same as text, JSON and YAML")
    func formats() throws {
        func findings(_ text: String) throws -> [String] {
            let file = SourceFile(path: "p", bytes: Array(text.utf8), language: .text)
            let plans =
                text.contains("Node Type")
                ? try QueryPlan.plans(inDocument: file, limits: Limits())
                : try QueryPlan.plans(inText: file, Interrupt())
            #expect(plans.count == 1)
            return plans.flatMap(PlanRules.matches).map { "\($0.rule.id) \($0.evidence)" }
        }
        let text = try findings(PerformanceSamples.planAsText)
        #expect(text.count >= 2)
        #expect(try findings(PerformanceSamples.planAsJSON) == text)
        #expect(try findings(PerformanceSamples.planAsYAML) == text)
    }

    @Test("of a plan that was not run nothing is said but that")
    func notRun() async throws {
        let folder = try TemporaryFolder()
        try folder.write("p.txt", " Seq Scan on a  (cost=0.00..1e99 rows=99999999999 width=4)\n   Filter: (b = 1)\n")
        try folder.write("broken.json", "[{\"Plan\": {\"Node Type\": ")
        let evidence = try await run(PlansTool(), in: folder)
        #expect(evidence.findings.isEmpty && evidence.headline == "1 query plan")
        #expect(evidence.notes.contains { $0.contains("EXPLAIN (ANALYZE, BUFFERS)") })
        #expect(evidence.notes.contains { $0.contains("broken.json") })
    }

    @Test("without a word about indexes a function around a column is only a question")
    func unknownSchema() async throws {
        let folder = try TemporaryFolder()
        try folder.write("a.sql", "SELECT id FROM t WHERE upper(name) = 'X';\nSELECT id FROM t LIMIT 20000, 50;\n")
        let findings = try await run(SQLTool(), in: folder).findings
        #expect(
            Set(findings.map(Planted.init)) == [
                Planted("sql.function-on-column", "a.sql", 1), Planted("sql.offset", "a.sql", 2),
            ])
        #expect(findings.allSatisfy { $0.certainty == .possible })
    }

    @Test("SQL of any form is read to its end")
    func anySQL() throws {
        let text = Array(PerformanceSamples.slowQueries.utf8) + Array(PerformanceSamples.schema.utf8)
        var generator = SeededGenerator(seed: 5)
        for _ in 0..<150 {
            var bytes = text
            for _ in 0..<20 {
                let place = Int.random(in: bytes.indices, using: &generator)
                bytes.replaceSubrange(
                    place..<min(place + 3, bytes.count), with: [UInt8.random(in: 0...255, using: &generator)])
            }
            let file = SourceFile(path: "a.sql", bytes: bytes)
            let tree = SourceTree(name: "a.sql", files: [file], skipped: Skipped(), path: nil)
            let sources = Sources(tree: tree, arguments: [:], limits: Limits(), interrupt: Interrupt())
            #expect(try SQLTool().examine(sources).coverage.examined == bytes.count)
        }
    }

    @Test(
        "the queries of mappers are read, too",
        arguments: [
            "  Item Load (0.3ms)  SELECT \"items\".* FROM \"items\" WHERE \"items\".\"order_id\" = $1  [[\"order_id\", NUMBER]]",
            "(0.001) SELECT \"item\".\"id\" FROM \"item\" WHERE \"item\".\"order_id\" = NUMBER; args=(NUMBER,); alias=default",
            "2026-12-18 10:00:00,100 INFO sqlalchemy.engine.Engine SELECT item.id AS item_id \nFROM item \nWHERE item.order_id = %(id)s\n"
                + "2026-12-18 10:00:00,101 INFO sqlalchemy.engine.Engine [cached since 0.1s ago] {'id': NUMBER}",
            "2026-12-18T10:00:00.100000Z\t   12 Query\tselect id from item where order_id = NUMBER",
        ])
    func mappers(query: String) async throws {
        let folder = try TemporaryFolder()
        let list = query.replacing("order_id", with: "shop").replacing("NUMBER", with: "7")
        let lines = [list] + (0..<12).map { query.replacing("NUMBER", with: "\($0 + 40)") }
        try folder.write("app.log", lines.joined(separator: "\n"))
        let findings = try await run(QueryLogTool(), in: folder).findings
        #expect(findings.map(\.rule) == ["queries.n-plus-one"])
        #expect(findings.first?.title == "N+1 queries (12 times in a row)")
        try folder.write("app.log", (lines.dropLast() + lines + lines.dropLast()).joined(separator: "\n"))
        let repeated = try await run(QueryLogTool(), in: folder)
        #expect(repeated.findings.map(\.evidence) == findings.map(\.evidence))
        #expect(repeated.headline.hasSuffix("3 redundant sequences"))
    }

    @Test(
        "in a colored Rails log, only queries of one request that reach the database are repeats",
        arguments: [("", "", 1), ("Started GET \"/\" for ::1 at 2026-01-14 10:00:00\n", "", 0), ("", "CACHE ", 0)])
    func rails(before: String, cache: String, count: Int) async throws {
        func line(_ prefix: String, _ table: String) -> String {
            "  \u{1B}[1m\u{1B}[36m\(prefix)Load (0.2ms)\u{1B}[0m  \u{1B}[34mSELECT * FROM \(table) WHERE id = 1\u{1B}[0m\n"
        }
        let folder = try TemporaryFolder()
        let others: [String] = (0..<10).map { line("", "table\($0)") }
        try folder.write("app.log", others.joined() + String(repeating: before + line(cache, "users"), count: 12))
        let evidence = try await run(QueryLogTool(), in: folder)
        #expect(evidence.findings.count == count && evidence.metric("logged_queries") == (cache.isEmpty ? 22 : 10))
    }
}
