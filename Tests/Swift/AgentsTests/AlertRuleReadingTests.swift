import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import OpsAgents

@Suite("Alert rules as people write them")
struct AlertRuleReadingTests {
    private func evidence(_ text: String, path: String = "rules.yml") async throws -> Evidence {
        let folder: TemporaryFolder = try TemporaryFolder()
        try folder.write(path, text)
        return try await run(AlertRulesTool(), in: folder)
    }

    private func rules(_ expression: String, summary: String = "Broken") -> String {
        """
        groups:
        - name: shop
          labels: {severity: warning}
          rules:
          - alert: Failing
            expr: '\(expression)'
            for: 5m
            annotations:
              summary: |
                \(summary)

        """
    }

    @Test(
        "a share's maximum follows its scale factors",
        arguments: [
            ("PART / ALL > 5", true), ("100 * PART / ALL > 5", false), ("PART * 100 / ALL > 5", false),
            ("PART / ALL * 100 > 5", false), ("PART / (ALL / 100) > 5", false), ("PART / (0.01 * ALL) > 5", false),
            ("100 * (PART / ALL) > 100", true), ("100 * PART / ALL >= 100", false), ("PART / ALL / 10 > 0.5", true),
            ("(PART + 1) / ALL > 5", false), ("PART / sum(rate(x_total[1h])) > 5", false),
            ("PART / sum(rate(x_total[5m] offset 1d)) > 5", false), ("PART / count(rate(x_total[5m])) > 5", false),
        ])
    func shares(expression: String, isUnreachable: Bool) async throws {
        let text: String = expression.replacing("PART", with: "sum(rate(x_total{code=\"500\"}[5m]))")
            .replacing("ALL", with: "sum(rate(x_total[5m]))")
        let found: [String] = try await evidence(rules(text)).findings.map(\.rule)
        #expect(found == (isUnreachable ? ["alert.unreachable-threshold"] : []))
    }

    @Test(
        "events and states need no `for`, and a gauge may end in _total",
        arguments: [
            ("increase(failures_total[1m]) > 0", []), ("raid_degraded == 1", []), ("up == 0", ["alert.no-for"]),
            ("queue_length > 50", ["alert.no-for"]), ("pending_requests_total > 50", ["alert.no-for"]),
        ])
    func pending(expression: String, expected: [String]) async throws {
        let text: String = rules(expression).replacing("    for: 5m\n", with: "")
        #expect(try await evidence(text).findings.map(\.rule) == expected)
    }

    @Test("alerts that lack the same annotation are one finding")
    func conventions() async throws {
        let alerts: [String] = ["A", "B", "C"].map {
            "  - {alert: \($0), expr: up == 0, for: 5m, labels: {severity: critical}, annotations: {summary: Down}}\n"
        }
        let found: [Finding] = try await evidence("groups:\n- name: shop\n  rules:\n" + alerts.joined()).findings
        #expect(found.map(\.evidence) == ["A: severity critical and no runbook_url"])
        #expect(found.first?.title.hasSuffix("(and 2 more like it)") == true)
    }

    @Test(
        "Prometheus's own templates do not make a file a chart",
        arguments: ["{{- if $labels.job }}x{{- end }}", "{{ $value }}: raise .Values.replicas"])
    func annotations(summary: String) async throws {
        let evidence: Evidence = try await evidence(rules("up == 0", summary: summary))
        #expect(evidence.metric("alerts") == 1 && evidence.uncheckedParts.isEmpty)
    }

    @Test("templates of Helm, Jinja and ERB are named as unchecked")
    func templates() async throws {
        let placeholders: [String] = ["up < {{ .Values.least }}", "up < <%= least %>", "up < ${LEAST}"]
        for text in placeholders.map({ rules($0) }) + ["{% if alerts %}\n\(rules("up == 0")){% endif %}\n"] {
            let evidence: Evidence = try await evidence(text)
            #expect(evidence.findings.isEmpty && evidence.uncheckedParts == ["rules in 1 unrendered template"])
        }
    }

    @Test("each document has its own group names, and Grafana's rules are not Prometheus's")
    func documents() async throws {
        let two: String = rules("up == 0") + "---\n" + rules("up == 0").replacing("Failing", with: "Down")
        #expect(try await evidence(two).findings.isEmpty)
        let grafana: String = "groups:\n- name: alerts\n  orgId: 1\n  rules:\n  - {title: a, condition: A, data: []}\n"
        #expect(try await evidence(grafana).findings.isEmpty)
    }

    @Test("selecting an info metric by its state is a condition")
    func presence() async throws {
        #expect(try await evidence(rules("link_info{state=\"down\"}")).findings.isEmpty)
        #expect(try await evidence(rules("link_up{state=\"down\"}")).findings.map(\.rule) == ["alert.no-threshold"])
    }

    @Test(
        "an alert may test whether series exist",
        arguments: [
            ("link_up", [.high]), ("link_up{state=\"down\"}", [.medium]),
            ("link_up{state=\"down\"} and on (host) host_enabled", []), ("absent(process_cpu_seconds_total)", []),
        ] as [(String, [Severity])])
    func existence(expression: String, severities: [Severity]) async throws {
        let text: String =
            "groups:\n- name: a\n  rules:\n  - {alert: A, expr: '\(expression)', for: 5m, labels: {severity: critical}, "
            + "annotations: {summary: Down, runbook: 'https://example.org/a'}}\n"
        #expect(try await evidence(text).findings.map(\.severity) == severities)
    }

    @Test("many recorded series may follow their own naming scheme", arguments: [(2, 1), (5, 0)])
    func recordNames(records: Int, count: Int) async throws {
        let lines: [String] = (0..<records).map { "  - {record: total\($0), expr: sum(up)}\n" }
        #expect(try await evidence("groups:\n- name: a\n  rules:\n" + lines.joined()).findings.count == count)
    }

    @Test("the severity may have another label", arguments: [("level", false), ("team", true)])
    func severityLabel(label: String, isReported: Bool) async throws {
        let text: String = "groups:\n- name: a\n  rules:\n  - {alert: A, expr: up == 0, labels: {\(label): a}}\n"
        #expect(try await evidence(text).findings.contains { $0.rule == AlertRules.noSeverity.id } == isReported)
    }

    @Test("one alert may have several expressions, and may test for a label")
    func deliberate() async throws {
        let second: String = rules("sum(up) < 2", summary: "{{ if $labels.job }}{{ $labels.job }}{{ end }}")
        let text: String = rules("up == 0") + second.replacing("groups:\n- name: shop", with: "- name: other")
        #expect(try await evidence(text).findings.map(\.severity) == [.info])
        let other: String = rules("up{job=\"b\"} == 0").replacing("groups:\n- name: shop", with: "- name: other")
        #expect(try await evidence(rules("up{job=\"a\"} == 0") + other).findings.isEmpty)
    }
}
