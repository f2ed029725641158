import AgentRuntime
import AnalysisKit
import Egress
import JSON

/// Scrapes an endpoint as Prometheus would, and judges what it exposes.
struct MetricsTool: Tool {
    let name: ToolName = "metrics"
    let summary = "Scrapes a metrics endpoint and finds invalid, misleading and high-cardinality metrics."
    let inputSchema = MonitoringAgent.inputSchema

    /// Of files with metrics, as the node exporter collects them.
    static let fileEnding = ".prom"
    private static let mediaTypes = ["text/plain", "application/openmetrics-text"]

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        // Of all tools this one says that a target is out of reach.
        let target = try await context.monitored(arguments)
        let limits = context.limits
        guard let exposition = try await context.exposition(of: target) else { return .nothingToDo(name) }
        return try await context.threads.run(deadline: context.deadline) { interrupt throws(AgentError) in
            let text = MonitoredText(path: target.shown, limits: limits)
            var findings = try MetricLint(exposition: exposition, text: text).findings(interrupt)
            var evidence = self.evidence(exposition, limits)
            if case .endpoint(let page) = target {
                evidence.metrics.append(
                    Metric("scrape_milliseconds", "milliseconds for the scrape", page.elapsed.seconds * 1_000))
                if !Self.mediaTypes.contains(page.mediaType) {
                    let type = page.mediaType.isEmpty ? "no Content-Type" : "Content-Type: \(page.mediaType)"
                    findings.append(text.finding(MetricRules.mediaType, evidence: type))
                }
            }
            evidence.setFindings(findings, limit: limits.findingsPerTool)
            return evidence
        }
    }

    private func evidence(_ exposition: Exposition, _ limits: Limits) -> Evidence {
        let samples = exposition.sampleCount
        var evidence = Evidence(
            tool: name, headline: "", coverage: Coverage(examined: samples, seen: samples + exposition.omittedSamples))
        let families = exposition.families.filter { !$0.samples.isEmpty }
        let format = exposition.format == .openMetrics ? "OpenMetrics" : "the text format of Prometheus"
        evidence.headline =
            "\(Grouped.many(families.count, "metric")) with \(Grouped.many(samples, "sample")) in \(format)"
        evidence.metrics = [
            Metric("metrics", "metrics", Double(families.count)), Metric("samples", "samples", Double(samples)),
        ]
        if exposition.omittedSamples > 0 {
            evidence.notes = ["\(Grouped.many(exposition.omittedSamples, "sample")) beyond the limit were not checked."]
        }
        let largest = families.sorted { ($1.samples.count, $0.name) < ($0.samples.count, $1.name) }
        evidence.tables = [
            EvidenceTable(
                title: "Metrics",
                columns: [.init("Metric"), .init("Type"), .init("Samples", isNumber: true), .init("Description")],
                rows: largest.map { family in
                    [
                        family.name, family.type?.rawValue ?? "–", Grouped.count(family.samples.count),
                        (family.help ?? "").shortened(toBytes: 100),
                    ]
                }, limit: limits.tableRows)
        ]
        return evidence
    }
}

extension MonitoredTarget {
    var shown: String {
        switch self {
        case .endpoint(let page): page.url.description
        case .prometheus(let server): server.address
        case .files(let path): path
        case .missing: ""
        }
    }
}

extension ToolContext {
    /// The metrics of an endpoint or of a file; nil for a target of another kind.
    func exposition(of target: MonitoredTarget) async throws(AgentError) -> Exposition? {
        let (workspace, limits) = (workspace, limits)
        switch target {
        case .endpoint(let page):
            return try await threads.run(deadline: deadline) { interrupt throws(AgentError) in
                try ExpositionReader.read(
                    page.body, as: Exposition.format(of: page.mediaType), limits: limits, interrupt: interrupt)
            }
        case .files(let path) where path.hasSuffix(MetricsTool.fileEnding):
            return try await threads.run(deadline: deadline) { interrupt throws(AgentError) in
                let bytes = try workspace.read(path, limit: limits.webBytes)
                return try ExpositionReader.read(bytes, as: .prometheusText, limits: limits, interrupt: interrupt)
            }
        case .files, .prometheus, .missing: return nil
        }
    }
}
