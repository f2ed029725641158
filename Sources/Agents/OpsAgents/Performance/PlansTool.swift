import AgentRuntime
import AnalysisKit

/// Why queries are slow, by what PostgreSQL says about how it ran them.
struct PlansTool: RecordingTool {
    let name: ToolName = "plans"
    let summary = "Reads EXPLAIN (ANALYZE) of PostgreSQL as text, JSON or YAML, and finds what makes the plans slow."

    private static let shownNodes = 15

    func examine(_ sources: Sources) throws(AgentError) -> Evidence {
        var found: [(file: SourceFile, plan: QueryPlan)] = []
        var notes: [String] = []
        for file in sources.files where !file.language.isProgramming && file.language != .markdown {
            try sources.interrupt.check()
            if ByteSearch.contains("Node Type", in: file.bytes) {
                do throws(AgentError) {
                    found += try QueryPlan.plans(inDocument: file, limits: sources.limits).map { (file, $0) }
                } catch {
                    notes.append("\(error).")
                }
            } else if ByteSearch.contains(" (cost=", in: file.bytes) || ByteSearch.contains(" (actual ", in: file.bytes)
            {
                found += try QueryPlan.plans(inText: file, sources.interrupt).map { (file, $0) }
            }
        }
        let files = sources.files.filter { file in found.contains { $0.file.path == file.path } }
        var evidence = evidence(about: files, of: sources)
        evidence.notes += notes
        guard !found.isEmpty else { return evidence }
        let findings = found.flatMap { file, plan in
            PlanRules.matches(plan).map { finding($0, plan, file, sources.limits) }
        }
        evidence.setFindings(findings, limit: sources.limits.findingsPerTool)
        let unmeasured = found.count { !$0.plan.isAnalyzed }
        if unmeasured > 0 {
            evidence.notes.append(
                "\(Grouped.many(unmeasured, "plan")) without measured rows and times: use EXPLAIN (ANALYZE, BUFFERS).")
        }
        describe(found.map(\.plan), &evidence, sources.limits)
        return evidence
    }

    private func finding(_ match: PlanRules.Match, _ plan: QueryPlan, _ file: SourceFile, _ limits: Limits) -> Finding {
        let rule = match.rule
        return Finding(
            id: "", rule: rule.id, severity: rule.severity, certainty: rule.certainty, title: rule.title,
            description: rule.description, location: Location(path: file.path, line: plan.nodes[match.node].line),
            // A filter quotes the values of the query.
            evidence: SecretScanner.masked(match.evidence).shortened(toBytes: limits.evidenceTextBytes),
            remediation: rule.remediation, cwe: rule.cwe)
    }

    /// The slowest plan in words, and the nodes of all that take the most time themselves.
    private func describe(_ plans: [QueryPlan], _ evidence: inout Evidence, _ limits: Limits) {
        var rows: [(time: Double, cells: [String])] = []
        var slowest = (total: 0.0, node: "")
        for plan in plans where plan.isAnalyzed {
            let (total, own) = (plan.time(0), plan.ownTimes())
            for (index, node) in plan.nodes.enumerated() where own[index] > 0 {
                rows.append(
                    (
                        own[index],
                        [
                            node.text, "\(node.line)", LatencyQuantiles.text(own[index]),
                            "\(Grouped.tenths(100 * own[index] / max(total, own[index]))) %",
                            Significant.text(node.estimatedRows),
                            Significant.text(node.actualRows ?? 0), Significant.text(node.loops),
                        ]
                    ))
            }
            if total > slowest.total, let most = own.indices.max(by: { own[$0] < own[$1] }) {
                slowest = (total, plan.nodes[most].text)
            }
        }
        evidence.metrics = [
            Metric("plans", "query plans", Double(plans.count)),
            Metric("slowest_plan_ms", "slowest plan in milliseconds", slowest.total),
        ]
        let count = Grouped.many(plans.count, "query plan")
        evidence.headline =
            slowest.total > 0
            ? "\(count), the slowest \(LatencyQuantiles.text(slowest.total)) ms, most of it in \(slowest.node)" : count
        guard !rows.isEmpty else { return }
        evidence.tables = [
            EvidenceTable(
                title: "Where the plans spend their time",
                columns: [
                    .init("Node"), .init("Line", isNumber: true), .init("Own ms", isNumber: true),
                    .init("Share of the plan", isNumber: true), .init("Rows expected", isNumber: true),
                    .init("Rows", isNumber: true), .init("Rounds", isNumber: true),
                ], rows: rows.sorted { $0.time > $1.time }.map(\.cells), limit: Self.shownNodes)
        ]
    }
}
