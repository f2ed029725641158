import Egress
import JSON
import LoopbackServer
import PlantedFaults
import TestSupport
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import OpsAgents

@Suite("Monitoring")
struct MonitoringAgentTests {
    static func examine(
        _ target: String?, _ parameters: [String: JSONValue] = [:], in folder: TemporaryFolder? = nil
    ) async throws -> AgentResult {
        let root = try folder ?? TemporaryFolder()
        let context = AgentContext(
            workspace: try Workspace(roots: [root.path]), threads: testThreads, client: testClient)
        return try await Agent(.monitoring()).run(AgentInput(target: target, parameters: parameters), in: context)
    }

    /// Answers every request with the same metrics.
    static func endpoint(_ text: String, type: String = "text/plain; version=0.0.4") throws -> LoopbackServer {
        try LoopbackServer { connection, _ in
            try connection.respond(headers: ["Content-Type: \(type)"], text)
            return .keep
        }
    }

    @Test("every planted fault is found where it stands, and nothing else is called one")
    func planted() async throws {
        let server = try Self.endpoint(MonitoringFaults.served, type: "text/html; charset=utf-8")
        defer { server.stop() }
        let folder = try TemporaryFolder()
        var planted = try folder.write(MonitoringFaults.alerts.moved(to: "alerts"))
        let metrics = try await Self.examine(server.url("/metrics"))
        let rules = try await Self.examine("alerts", in: folder)
        let findings = metrics.findings + rules.findings
        planted.formUnion(MonitoringFaults.planted(server.url("/metrics")))
        #expect(planted.count >= 40)
        let score = DetectionScore(planted: planted, found: Set(findings.map(Planted.init)))
        print("monitoring_agent: \(score)")
        #expect(score.isPerfect, "\(score)")
        #expect(findings.allSatisfy { !$0.evidence.isEmpty && !$0.evidence.contains("ada@example.org") })
    }

    @Test("a service that is monitored well has no findings, and gets rules that have none either")
    func clean() async throws {
        let server = try Self.endpoint(MonitoringExample.exposition)
        defer { server.stop() }
        let metrics = try await Self.examine(server.url("/metrics"))
        #expect(metrics.findings.map(\.description) == [])
        #expect(
            metrics.summary.contains("12 metrics with 29 samples in the text format of Prometheus"),
            "\(metrics.summary)")
        let folder = try TemporaryFolder()
        try folder.write("good.yml", MonitoringExample.rules)
        for artifact in metrics.artifacts { try folder.write("made/\(artifact.name)", artifact.content) }
        #expect(try await Self.examine("good.yml", in: folder).findings.map { "\($0.rule) \($0.evidence)" } == [])
        let made = try await Self.examine("made/service.rules.yml", in: folder)
        #expect(made.findings.map { "\($0.rule) \($0.evidence)" } == [])
        #expect(made.summary.contains("6 alerts and 8 recorded series in 1 rule file"), "\(made.summary)")
    }

    @Test("OpenMetrics is read with its own rules: units, exemplars, seconds and the end mark")
    func openMetrics() throws {
        let text = """
            # TYPE foo_seconds counter
            # UNIT foo_seconds seconds
            # HELP foo_seconds Seconds of foo.
            foo_seconds_total{a="x\\"\\\\\\n"} 17.0 1520879607.789 # {trace_id="KOO5S4vxi0o"} 0.67
            foo_seconds_created{a="x\\"\\\\\\n"} 1520430000.123
            # TYPE bar histogram
            bar_bucket{le="1.0"} 4 # {} 0.5 1520879607.1
            bar_bucket{le="+Inf"} 5
            bar_count 5
            # EOF

            """
        let exposition = try Self.read(text, .openMetrics)
        #expect(exposition.faults.map(\.reason) == [])
        #expect(exposition.families.map(\.name) == ["foo_seconds", "bar"])
        #expect(exposition.families[0].samples[0].labels == [MetricLabel(name: "a", value: "x\"\\\n")])
        #expect(exposition.families[0].samples[0].timestamp == 1_520_879_607.789)
        for (text, line) in [
            ("a 1\n", 1), ("a  1\n# EOF\n", 1), ("a 1\n\n# EOF\n", 2), ("a 1\n# EOF\nb 1\n", 3),
            ("# hello\n# EOF\n", 1),
            ("# TYPE a untyped\n# EOF\n", 1), ("# UNIT a seconds\n# EOF\n", 1), ("a 1 # {b=\"c\"} 1\n# EOF\n", 1),
            ("a_total 1 # {b=\"\(String(repeating: "c", count: 128))\"} 1\n# EOF\n", 1),
        ] {
            #expect(try Self.read(text, .openMetrics).faults.map(\.line) == [line], "\(text)")
        }
    }

    @Test("the text format allows blanks, comments and quoted names, and nothing that Prometheus refuses")
    func textFormat() throws {
        let text =
            "\n#comment\nup { job = \"a\" , } \t 1e3  1700000000000 \n{\"http.requests\",code=\"200\"} +Inf\nx NaN"
        let exposition = try Self.read(text, .prometheusText)
        #expect(exposition.faults.map(\.reason) == [])
        #expect(exposition.families.map(\.name) == ["up", "http.requests", "x"])
        for line in [
            "1a 2", "a", "a b", "a 0x1", "a 1 2 3", "a 1 1.5", "a{b} 1", "a{b=\"c} 1", "a{b=\"c\"",
            "a{b=\"c\" d=\"e\"} 1",
            "a{b=\"c\",b=\"d\"} 1", "{} 1", "# TYPE a number", "a{b:c=\"d\"} 1",
        ] {
            #expect(try Self.read(line + "\n", .prometheusText).faults.map(\.isFatal) == [true], "\(line)")
        }
        let broken = Array("a{b=\"".utf8) + [0xff] + Array("\"} 1\n".utf8)
        #expect(try Self.read(broken, .prometheusText).faults.count == 1)
    }

    static func read(_ text: String, _ format: Exposition.Format) throws -> Exposition {
        try read(Array(text.utf8), format)
    }

    static func read(_ bytes: [UInt8], _ format: Exposition.Format, limits: Limits = Limits()) throws -> Exposition {
        try ExpositionReader.read(bytes, as: format, limits: limits, interrupt: Interrupt())
    }

    @Test("no cut and no changed byte of an exposition makes its reader fail")
    func anyBytes() throws {
        let whole = Array(MonitoringExample.exposition.utf8)
        var generator = SeededGenerator(seed: 11)
        for _ in 0..<300 {
            var bytes = Array(whole.prefix(Int.random(in: 0...whole.count, using: &generator)).suffix(400))
            for _ in 0..<3 where !bytes.isEmpty {
                bytes[Int.random(in: 0..<bytes.count, using: &generator)] = UInt8.random(in: 0...255, using: &generator)
            }
            for format in [Exposition.Format.prometheusText, .openMetrics] {
                let exposition = try Self.read(bytes, format)
                let text = MonitoredText(path: "x", limits: Limits())
                _ = try MetricLint(exposition: exposition, text: text).findings(Interrupt())
            }
        }
    }

    @Test("what lies beyond the limits is counted, refused or left unjudged")
    func bounds() async throws {
        var limits = Limits()
        limits.metricSamples = 20
        limits.ops.metricSeries = 20
        let lines = (0..<21).map { "requests_total{path=\"/p\($0)\"} 1\n" }
        func findings(_ count: Int) async throws -> Evidence {
            let folder = try TemporaryFolder()
            try folder.write(
                "a.prom", "# HELP requests_total R.\n# TYPE requests_total counter\n" + lines.prefix(count).joined())
            return try await run(MetricsTool(), in: folder, target: "a.prom", limits: limits)
        }
        #expect(try await findings(20).coverage.share == 1)
        #expect(try await findings(21).coverage == Coverage(examined: 20, seen: 21))
        limits.metricSamples = 21
        #expect(try await findings(20).findings.isEmpty)
        #expect(try await findings(21).findings.map(\.rule) == ["metric.cardinality"])

        limits.ops.dashboardPanels = 2
        let families = try Self.read(MonitoringExample.exposition, .prometheusText).families
        let dashboard = DashboardWriter(families, title: "Shop", limits: limits).dashboard
        #expect(dashboard?["panels"]?.arrayValue?.count == 2)

        func verdict(_ text: String) -> Bool? {
            do throws(PromQLFault) {
                _ = try PromQLParser.parse(text, limits: limits)
                return true
            } catch {
                return error.isUnjudged ? nil : false
            }
        }
        (limits.ops.promQLBytes, limits.ops.promQLDepth, limits.ops.promQLParts) = (30, 5, 4)
        #expect(verdict("x + x + x + x + x") == true && verdict("x + x + x + x + x + x") == nil)
        #expect(verdict("((((x))))") == true && verdict("(((((x)))))") == nil)
        #expect(verdict(String(repeating: "x", count: 30)) == true && verdict(String(repeating: "x", count: 31)) == nil)
        let many = (0...Limits().ops.promQLQueries).map { "up\($0)" }.joined(separator: "\n")
        await #expect(throws: AgentError.self) {
            try await Self.examine("http://127.0.0.1:1/", ["queries": .string(many)])
        }
    }

    @Test("a target that is no metrics endpoint, is down or is missing is told as such")
    func wrongTargets() async throws {
        let server = try Self.endpoint("<html>Hello</html>", type: "text/html")
        let page = try await Self.examine(server.url())
        #expect(!page.success && page.output.contains("neither a metrics endpoint nor a Prometheus server"))
        server.stop()
        let down = try await Self.examine(server.url("/metrics"))
        #expect(!down.success && down.tools.count { !$0.ok } == 1)
        await #expect(throws: AgentError.self) { try await Self.examine(nil) }
        let folder = try TemporaryFolder()
        try folder.write("broken.yml", "groups:\n  - name: a\n    rules:\n      - alert: A\n        expr: {{ x }}: [\n")
        let broken = try await Self.examine("broken.yml", in: folder)
        #expect(broken.findings.map(\.rule) == ["rules.invalid"] && broken.success)
        try folder.write("empty.yml", "groups: [{name: a, rules: [{alert: A}]}]")
        let empty = try await Self.examine("empty.yml", in: folder)
        #expect(empty.findings.map(\.evidence) == ["A has no expression"] && empty.success)
        try folder.write(
            "loki.yml",
            "groups:\n- name: a\n  rules:\n  - record: a:b\n    expr: 'sum(rate({a=\"b\"} |= \"x\" [5m]))'\n")
        #expect(try await Self.examine("loki.yml", in: folder).findings.isEmpty)
    }

    @Test("the error budget is that of the workbook, and its balance follows what was measured")
    func errorBudget() async throws {
        let objective = ServiceLevelObjective(percent: 99.9, windowDays: 30)
        #expect(objective.errorBudget == 0.001 && abs(objective.budgetMinutes - 43.2) < 1e-9)
        // Table 5-8 of the workbook: the share of the budget that each alert lets go.
        let spent = ServiceLevelObjective.alerts.map {
            objective.spent(burnRate: $0.burnRate, hours: Double($0.longHours))
        }
        #expect(spent.map { ($0 * 100).rounded() } == [2, 5, 10, 10])
        #expect(
            ServiceLevelObjective.alerts.map { "\($0.longWindow) \($0.shortWindow)" } == [
                "1h 5m", "6h 30m", "1d 2h", "3d 6h",
            ])
        #expect(
            ServiceLevelObjective(percent: 90, windowDays: 30).reachableAlerts.map(\.name) == [
                "Medium", "Slow", "Drip",
            ])
        // Twice too fast for ten of thirty days: a third is left, for five more days.
        let balance = objective.balance(goodPercent: 99.8, elapsedDays: 10)
        #expect(abs(balance.burnRate - 2) < 1e-9 && abs(balance.left - 1 / 3) < 1e-9)
        #expect(balance.daysToExhaustion.map { abs($0 - 5) < 1e-9 } == true)
        #expect(objective.balance(goodPercent: 99.95, elapsedDays: 10).daysToExhaustion == nil)
        #expect(objective.balance(goodPercent: 100, elapsedDays: 0).left == 1)

        let burning = try await Self.examine(
            nil, ["objective": "99.9", "measured": "99.8 %", "elapsed_days": 10])
        #expect(
            burning.findings.map(\.rule) == ["slo.burning"]
                && burning.summary.contains("33.3 % of the error budget left"))
        let spentResult = try await Self.examine(nil, ["objective": "99.9", "measured": "99.5"])
        #expect(spentResult.findings.map(\.rule) == ["slo.exhausted"])
        for wrong in ["0", "100", "x", "101"] {
            await #expect(throws: AgentError.self) { try await Self.examine(nil, ["objective": .string(wrong)]) }
        }
    }
}
