import AgentRuntime
import AnalysisKit
import JSON

/// What a Prometheus itself reports: targets that are down, alerts that fire, rules that fail.
struct ServerTool: Tool {
    let name: ToolName = "prometheus"
    let summary = "Reads from a Prometheus which targets are down, which alerts fire and which rules fail."
    let inputSchema = MonitoringAgent.inputSchema

    private static let targetDown = Rule(
        id: "prometheus.target-down", severity: .high, certainty: .measured, title: "A target that is down",
        description: "Prometheus cannot scrape it: its alerts are silent, and its graphs have a gap.",
        remediation: "Restore targets that are down, or remove them from the scrape configuration.")
    private static let firing = Rule(
        id: "prometheus.alert-firing", severity: .high, certainty: .measured, title: "A firing alert",
        description: "Its condition has held for as long as its rule demands.",
        remediation: "Follow the runbooks of the firing alerts.")
    private static let failing = Rule(
        id: "prometheus.rule-failing", severity: .high, certainty: .measured, title: "A rule that fails",
        description: "Its expression cannot be evaluated, so the alert cannot fire and the series has no values.",
        remediation: "Correct the rules that fail; most often two sides have several series for the same labels.")
    private static let noReceiver = Rule(
        id: "prometheus.no-alertmanager", severity: .medium, certainty: .measured, title: "No Alertmanager configured",
        description: "Prometheus has alerting rules and no Alertmanager to send them to.",
        remediation: "Name an Alertmanager in the `alerting` section of the configuration.")
    private static let unknownMetric = Rule(
        id: "prometheus.unknown-metric", severity: .medium, certainty: .possible,
        title: "An alert on a metric that is not there",
        description: "Without the metric it never fires. Some metrics appear with their first event only.",
        remediation: "Compare the names in the alerts with those that the targets expose now.")

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        guard case .prometheus(let server) = try await context.monitoredIfReachable(arguments) else {
            return .nothingToDo(name)
        }
        var evidence = Evidence(tool: name, headline: "", coverage: Coverage(examined: 0, seen: 0))
        func read(_ path: String, _ parameters: [(name: String, value: String)] = []) async throws(AgentError)
            -> JSONValue
        {
            evidence.coverage.seen += 1
            switch try await context.ask(server, path, parameters) {
            case .data(let data):
                evidence.coverage.examined += 1
                return data
            case .refused(let reason):
                evidence.notes.append("\(path): \(reason)")
                return .null
            }
        }
        let targets = try await read("targets", [("state", "active")])["activeTargets"]?.arrayValue ?? []
        let alerts = try await read("alerts")["alerts"]?.arrayValue ?? []
        let rules = (try await read("rules")["groups"]?.arrayValue ?? []).flatMap { $0["rules"]?.arrayValue ?? [] }
        let receivers = try await read("alertmanagers")["activeAlertmanagers"]?.arrayValue
        let names = try await read("label/__name__/values").arrayValue

        let text = MonitoredText(path: server.address, limits: context.limits)
        let down = targets.filter { $0["health"]?.stringValue == "down" }
        let fired = alerts.filter { $0["state"]?.stringValue == "firing" }
        let alerting = rules.filter { $0["type"]?.stringValue == "alerting" }
        var findings = down.map { target in
            text.finding(
                Self.targetDown, evidence: "\(Self.series(target["labels"])): \(target["lastError"]?.stringValue ?? "")"
            )
        }
        findings += fired.map { finding(firing: $0, text) }
        findings += rules.filter { $0["health"]?.stringValue == "err" }.map { rule in
            let reason = rule["lastError"]?.stringValue ?? ""
            return text.finding(Self.failing, evidence: "\(rule["name"]?.stringValue ?? ""): \(reason)")
        }
        if !alerting.isEmpty, receivers?.isEmpty == true {
            findings.append(text.finding(Self.noReceiver, evidence: Grouped.many(alerting.count, "alerting rule")))
        }
        if let names {
            let known = Set(names.compactMap(\.stringValue))
            findings += unknown(in: alerting, known: known, text)
        }
        evidence.setFindings(findings, limit: context.limits.findingsPerTool)
        evidence.headline =
            "\(Grouped.count(targets.count - down.count)) of \(Grouped.many(targets.count, "target")) up, "
            + "\(Grouped.many(fired.count, "alert")) firing"
        evidence.metrics = [
            Metric("targets", "targets", Double(targets.count)),
            Metric("targets_down", "targets down", Double(down.count)),
            Metric("alerts_firing", "firing alerts", Double(fired.count)),
        ]
        evidence.tables = [table(targets, limit: context.limits.tableRows)]
        return evidence
    }

    /// The severity of the alert is that of the finding. The one that always fires reports that alerting works.
    private func finding(firing alert: JSONValue, _ text: MonitoredText) -> Finding {
        var rule = Self.firing
        switch alert["labels"]?["severity"]?.stringValue?.lowercased() {
        case "critical", "page", "emergency", "disaster": rule.severity = .critical
        case "info", "none": rule.severity = .info
        case "warning", "ticket": rule.severity = .medium
        default: break
        }
        let notes = alert["annotations"]
        let summary = notes?["summary"]?.stringValue ?? notes?["description"]?.stringValue ?? ""
        return text.finding(rule, evidence: "\(Self.series(alert["labels"])): \(summary)")
    }

    private func unknown(in alerts: [JSONValue], known: Set<String>, _ text: MonitoredText) -> [Finding] {
        alerts.compactMap { alert in
            guard let name = alert["name"]?.stringValue, let expression = alert["query"]?.stringValue,
                let query = try? PromQLParser.parse(expression, limits: text.limits)
            else { return nil }
            // `absent` asks for what may not be there.
            let asksForAbsence = query.parts.contains { part in
                guard case .call(let function, _) = part else { return false }
                return function.name.hasPrefix("absent")
            }
            let missing = query.selectors.map(\.name).first { !$0.isEmpty && $0 != "ALERTS" && !known.contains($0) }
            guard !asksForAbsence, let missing else { return nil }
            return text.finding(Self.unknownMetric, evidence: "\(name): no series of \(missing)")
        }
    }

    private func table(_ targets: [JSONValue], limit: Int) -> EvidenceTable {
        var jobs: [String: (up: Int, all: Int)] = [:]
        for target in targets {
            let job = target["labels"]?["job"]?.stringValue ?? ""
            jobs[job, default: (0, 0)].all += 1
            if target["health"]?.stringValue == "up" { jobs[job, default: (0, 0)].up += 1 }
        }
        return EvidenceTable(
            title: "Targets", columns: [.init("Job"), .init("Up", isNumber: true), .init("Targets", isNumber: true)],
            rows: jobs.sorted { $0.key < $1.key }.map {
                [$0.key, Grouped.count($0.value.up), Grouped.count($0.value.all)]
            },
            limit: limit)
    }

    /// `http_requests_total{code="200"}`
    static func series(_ labels: JSONValue?) -> String {
        var labels = labels?.objectValue ?? [:]
        let name =
            (labels.removeValue(forKey: "__name__") ?? labels.removeValue(forKey: "alertname"))?.stringValue ?? ""
        let others = labels.sorted { $0.key < $1.key }.map { "\($0.key)=\"\($0.value.stringValue ?? "")\"" }
        return others.isEmpty && !name.isEmpty ? name : "\(name){\(others.joined(separator: ", "))}"
    }
}
