import AgentRuntime
import AnalysisKit
import JSON

/// Judges alerting and recording rules: those of files, or those that a Prometheus has loaded.
struct AlertRulesTool: Tool {
    let name: ToolName = "alert_rules"
    let summary = "Finds alerts that never fire, always fire or explain nothing, and rules that Prometheus rejects."
    let inputSchema = MonitoringAgent.inputSchema

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        let limits = context.limits
        switch try await context.monitoredIfReachable(arguments) {
        case .files(let path) where !path.hasSuffix(MetricsTool.fileEnding):
            let tree = try await context.sources(for: ["target": .string(path)])
            return try await context.threads.run(deadline: context.deadline) { interrupt throws(AgentError) in
                var found = RuleFiles()
                for file in tree.files {
                    try interrupt.check()
                    try found.read(file, isTarget: tree.files.count == 1, limits: limits)
                }
                return try evidence(found, in: tree, limits: limits, interrupt)
            }
        case .prometheus(let server):
            guard case .data(let data) = try await context.ask(server, "rules") else { return .nothingToDo(name) }
            return try await context.threads.run(deadline: context.deadline) { interrupt throws(AgentError) in
                try evidence(RuleFiles(loadedBy: server, data, limits: limits), in: nil, limits: limits, interrupt)
            }
        case .files, .endpoint, .missing: return .nothingToDo(name)
        }
    }

    /// Rules whose repeats are one finding, because a team decides on them once.
    private static let conventions: [String] = [
        AlertRules.noRunbook, AlertRules.noSummary, AlertRules.noSeverity, AlertRules.noPending, AlertRules.cause,
        AlertRules.recordName,
    ].map(\.id)

    private func evidence(
        _ found: RuleFiles, in tree: SourceTree?, limits: Limits, _ interrupt: Interrupt
    ) throws(AgentError) -> Evidence {
        let rules = found.files.flatMap(\.rules)
        let alerts = rules.filter { $0.kind == .alert }
        let unjudged = rules.count { rule in
            guard case .failure(let fault) = rule.query else { return false }
            return fault.isUnjudged
        }
        var evidence = Evidence(
            tool: name, headline: "", coverage: Coverage(examined: rules.count - unjudged, seen: rules.count))
        var findings = found.findings
        for file in found.files { findings += try RuleLint(file, limits: limits).findings(interrupt) }
        findings = Finding.folded(findings, in: tree) { Self.conventions.contains($0.rule) || $0.severity == .info }
        evidence.setFindings(findings, limit: limits.findingsPerTool)
        evidence.notes = found.templates.prefix(3).map { "\($0) is a template; render it first." }
        if !found.templates.isEmpty {
            evidence.uncheckedParts.append("rules in \(Grouped.many(found.templates.count, "unrendered template"))")
        }
        if unjudged > 0 {
            evidence.notes.append(
                "\(Grouped.many(unjudged, "expression")) not checked: too long, or not PromQL.")
            evidence.uncheckedParts.append(Grouped.many(unjudged, "rule expression"))
        }
        guard !found.files.isEmpty || !found.findings.isEmpty else {
            evidence.notes.append("There are no alerting or recording rules.")
            return evidence
        }
        // A file without a rule that can be read was looked at all the same.
        if rules.isEmpty { evidence.coverage = Coverage(examined: 1, seen: 1) }
        evidence.headline =
            "\(Grouped.many(alerts.count, "alert")) and "
            + "\(Grouped.many(rules.count - alerts.count, "recorded series", "recorded series")) in "
            + Grouped.many(found.files.count + found.findings.count, "rule file")
        evidence.metrics = [
            Metric("alerts", "alerting rules", Double(alerts.count)),
            Metric("recorded_series", "recording rules", Double(rules.count - alerts.count)),
        ]
        evidence.tables = [
            EvidenceTable(
                title: "Alerts", columns: [.init("Alert"), .init("Severity"), .init("For"), .init("Condition")],
                rows: alerts.map { alert in
                    [
                        alert.name.text, alert.severity ?? "–", alert.pending?.prometheusText ?? "–",
                        alert.expression.text.shortened(toBytes: 120),
                    ]
                }, limit: limits.tableRows)
        ]
        return evidence
    }
}
