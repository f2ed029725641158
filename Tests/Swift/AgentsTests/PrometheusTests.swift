import Egress
import Glibc
import JSON
import LoopbackServer
import PlantedFaults
import Synchronization
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import OpsAgents

/// Against the real thing: a Prometheus of its own for each test, and promtool.
@Suite("Monitoring with a real Prometheus", .serialized)
struct PrometheusTests {
    private static func program(_ name: String) throws -> String {
        let folders = getenv("PATH").map { String(cString: $0) } ?? "/usr/bin"
        let paths = folders.split(separator: ":").map { "\($0)/\(name)" }
        guard let path = paths.first(where: { access($0, X_OK) == 0 }) else {
            throw TestFailure("\(name) is missing: install the Debian package prometheus (apt-get install prometheus)")
        }
        return path
    }

    /// Runs a program to its end; its words where it fails.
    private static func complaint(_ arguments: [String]) async throws -> String? {
        let output = try await testThreads.run { interrupt throws(AgentError) in
            try ToolProgram.run(
                "/bin/sh", ["-c", "exec \"$@\" 2>&1", "sh"] + arguments, environment: ["HOME=/nonexistent"],
                timeLimit: .seconds(60), outputLimit: 64 * 1024, interrupt: interrupt)
        }
        return output.status == 0 ? nil : String(decoding: output.bytes, as: UTF8.self)
    }

    /// A Prometheus on a free port, with its data in a folder of its own, until the test ends.
    private static func withPrometheus(
        scraping shop: LoopbackServer, rules: String, and others: String = "",
        _ body: (String, ToolContext) async throws -> Void
    ) async throws {
        let program = try program("prometheus")
        let folder = try TemporaryFolder()
        let port = try TestPort.next()
        try folder.write(PrometheusSetup.files(scraping: shop.port, rules: rules, and: others))
        let path = folder.path
        // Of its own: the server keeps its thread until it is ended.
        let threads = ToolThreads(threads: 1)
        let server = Task {
            try await threads.run { interrupt throws(AgentError) in
                try ToolProgram.run(
                    program,
                    PrometheusSetup.arguments(in: path, port: port), environment: ["HOME=\(path)"],
                    timeLimit: .seconds(300), outputLimit: 1 << 20,
                    interrupt: interrupt)
            }
        }
        let outcome: Result<Void, any Error>
        do {
            let context = ToolContext(
                workspace: try Workspace(roots: [path]), threads: testThreads, client: testClient)
            outcome = .success(try await body("http://127.0.0.1:\(port)", context))
        } catch {
            outcome = .failure(error)
        }
        // Ends the process, and waits until it has ended.
        server.cancel()
        _ = await server.result
        try outcome.get()
    }

    /// The values of a query, as soon as there are any.
    private static func values(_ query: String, _ address: String, _ folder: ToolContext) async throws -> [JSONValue] {
        let server = PrometheusServer(try EgressURL(address))
        for _ in 0..<600 {
            // Its own context each time: a run asks the same question once.
            let context = ToolContext(workspace: folder.workspace, threads: testThreads, client: testClient)
            if case .data(let data) = try? await context.ask(server, "query", [("query", query)]),
                let values = data["result"]?.arrayValue, !values.isEmpty
            {
                return values
            }
            try await Task.sleep(for: .milliseconds(100))
        }
        throw TestFailure("\(query) has no values after a minute")
    }

    @Test("targets that are down, firing alerts and the results of queries are read; rules and dashboard work there")
    func server() async throws {
        // One request in a hundred fails.
        let scrapes = Atomic(0)
        let shop = try LoopbackServer { connection, _ in
            let count = scrapes.wrappingAdd(1, ordering: .relaxed).newValue
            let text = MonitoringExample.exposition.replacing("/orders\"} 2\n", with: "/orders\"} \(count)\n")
                .replacing("/orders\"} 9124\n", with: "/orders\"} \(count * 99)\n")
            try connection.respond(headers: ["Content-Type: text/plain; version=0.0.4"], text)
            return .keep
        }
        defer { shop.stop() }
        try await Self.withPrometheus(scraping: shop, rules: PrometheusSetup.alerts) { address, context in
            _ = try await Self.values(
                "ALERTS{alertstate=\"firing\"} and on() rate(http_requests_total{code=\"500\"}[10s]) > 0", address,
                context)
            let queries = "count(http_requests_total)\nup{job=\"shop\"}[1m]\nrate(up)\n42"
            let result = try await MonitoringAgentTests.examine(
                "\(address)/graph?g0.expr=up", ["queries": .string(queries), "job": "shop", "objective": "99.9"])
            #expect(
                result.findings.map(\.rule).sorted() == [
                    "prometheus.alert-firing", "prometheus.no-alertmanager", "prometheus.target-down",
                    "prometheus.unknown-metric", "promql.refused", "slo.exhausted",
                ])
            #expect(result.findings.first?.severity == .critical)
            #expect(result.tools.compactMap(\.error) == [])
            for text in [
                "1 of 2 targets up", "| 4 |", "99.0 % good in 30 days", "connection refused",
                "no series of http_request_total",
            ] {
                #expect(result.output.contains(text), "\(text) in \(result.output)")
            }
            try await Self.tryDashboard(result, at: address, context)
        }
    }

    /// Every expression of every panel has values, and what Grafana's own linter demands is there.
    private static func tryDashboard(_ result: AgentResult, at address: String, _ context: ToolContext) async throws {
        let artifact = try #require(result.artifacts.first { $0.name == "service.dashboard.json" })
        let dashboard = try AgentJSON.decode(JSONValue.self, from: artifact.content.utf8)
        let panels = dashboard["panels"]?.arrayValue ?? []
        #expect(panels.count >= 8)
        #expect(
            dashboard["templating"]?["list"]?.arrayValue?.compactMap { $0["name"]?.stringValue } == [
                "datasource", "job", "instance",
            ])
        for panel in panels {
            for field in ["title", "description", "type"] { #expect(panel[field]?.stringValue?.isEmpty == false) }
            #expect(panel["fieldConfig"]?["defaults"]?["unit"]?.stringValue?.isEmpty == false)
            for target in panel["targets"]?.arrayValue ?? [] {
                let expression = try #require(target["expr"]?.stringValue)
                #expect(expression.contains("job=~\"$job\"") && expression.contains("instance=~\"$instance\""))
                let query = expression.replacing("$__rate_interval", with: "10s").replacing("$job", with: "shop")
                    .replacing("$instance", with: ".+")
                #expect(try await !values(query, address, context).isEmpty)
            }
        }
    }

    @Test("the expressions that Prometheus refuses are those that are refused here")
    func language() async throws {
        let shop = try MonitoringAgentTests.endpoint(MonitoringExample.exposition)
        defer { shop.stop() }
        try await Self.withPrometheus(scraping: shop, rules: "groups: []") { address, context in
            _ = try await Self.values("up", address, context)
            var verdicts: [Bool] = []
            for expression in PromQLExamples.all {
                let isAccepted = (try? PromQLParser.parse(expression, limits: Limits())) != nil
                let answer = try await context.ask(
                    PrometheusServer(try EgressURL(address)), "query", [("query", expression)])
                var isReallyAccepted = true
                if case .refused(let reason) = answer { isReallyAccepted = !reason.contains("invalid parameter") }
                #expect(isAccepted == isReallyAccepted, "\(expression): \(answer)")
                verdicts.append(isReallyAccepted)
            }
            #expect(verdicts.count { $0 } >= 40 && verdicts.count { !$0 } >= 30)
        }
    }

    @Test("the expositions of which Prometheus takes nothing are those that are said to be refused")
    func expositions() async throws {
        let examples =
            ExpositionExamples.text.map { ($0, Exposition.Format.prometheusText) }
            + ExpositionExamples.openMetrics.map { ($0, .openMetrics) }
        let server = try LoopbackServer { connection, request in
            let place = Int(request.target.dropFirst()) ?? 0
            let type = examples[place].1 == .openMetrics ? "application/openmetrics-text" : "text/plain"
            try connection.respond(headers: ["Content-Type: \(type); version=1.0.0"], examples[place].0)
            return .keep
        }
        defer { server.stop() }
        let targets = examples.indices.map { place in
            "{targets: [\"127.0.0.1:\(server.port)\"], labels: {__metrics_path__: /\(place), place: \"\(place)\"}}"
        }
        let job = "  - {job_name: examples, static_configs: [\(targets.joined(separator: ", "))]}"
        try await Self.withPrometheus(scraping: server, rules: "groups: []", and: job) { address, context in
            let up = "up{job=\"examples\"} and on() count(up{job=\"examples\"}) == \(examples.count)"
            let values = try await Self.values(up, address, context)
            var isTaken: [Int: Bool] = [:]
            for value in values {
                let place = value["metric"]?["place"]?.stringValue.flatMap { Int($0) }
                if let place { isTaken[place] = value["value"]?.arrayValue?.last?.stringValue == "1" }
            }
            for (place, (text, format)) in examples.enumerated() {
                let faults = try MonitoringAgentTests.read(text, format).faults.filter(\.isFatal)
                #expect(isTaken[place] == faults.isEmpty, "\(format) \(text.debugDescription): \(faults)")
            }
            #expect(isTaken.values.count { $0 } >= 30 && isTaken.values.count { !$0 } >= 30)
        }
    }

    @Test("the metrics of Prometheus itself are read to the last line, and give no alarm")
    func ownMetrics() async throws {
        let shop = try MonitoringAgentTests.endpoint(MonitoringExample.exposition)
        defer { shop.stop() }
        try await Self.withPrometheus(scraping: shop, rules: "groups: []") { address, context in
            _ = try await Self.values("up", address, context)
            let result = try await MonitoringAgentTests.examine("\(address)/metrics")
            #expect(result.findings.map { "\($0.rule) \($0.evidence)" } == [])
            #expect(result.success && result.artifacts.count == 2)
        }
    }

    @Test("promtool takes the rules that are made, and they fire when a tenth of the requests fails")
    func madeRules() async throws {
        let tool = try Self.program("promtool")
        let shop = try MonitoringAgentTests.endpoint(MonitoringExample.exposition)
        defer { shop.stop() }
        for parameters: [String: JSONValue] in [
            [:], ["job": "shop", "objective": "99.95", "latency_milliseconds": 500],
        ] {
            let result = try await MonitoringAgentTests.examine(shop.url("/metrics"), parameters)
            let rules = try #require(result.artifacts.first { $0.name == "service.rules.yml" })
            let folder = try TemporaryFolder()
            try folder.write("service.rules.yml", rules.content)
            try folder.write("test.yml", Self.outage)
            #expect(try await Self.complaint([tool, "check", "rules", "\(folder.path)/service.rules.yml"]) == nil)
            #expect(try await Self.complaint([tool, "test", "rules", "\(folder.path)/test.yml"]) == nil)
        }
    }

    /// In the first hour nothing fails, then one request in ten.
    private static let outage = """
        rule_files: [service.rules.yml]
        evaluation_interval: 1m
        tests:
          - interval: 1m
            input_series:
              - {series: 'http_requests_total{job="shop",code="200"}', values: '0+100x60 6000+90x120'}
              - {series: 'http_requests_total{job="shop",code="500"}', values: '0+0x60 0+10x120'}
            promql_expr_test:
              - expr: count(ALERTS{alertname="ErrorBudgetBurnFast",alertstate="firing",severity="page"}) or vector(0)
                eval_time: 55m
                exp_samples: [{labels: '{}', value: 0}]
              - expr: count(ALERTS{alertname="ErrorBudgetBurnFast",alertstate="firing",severity="page"}) or vector(0)
                eval_time: 100m
                exp_samples: [{labels: '{}', value: 1}]
              - expr: round(job:slo_errors_per_request:ratio_rate5m, 0.001)
                eval_time: 100m
                exp_samples: [{labels: '{job="shop"}', value: 0.1}]
        """
}
