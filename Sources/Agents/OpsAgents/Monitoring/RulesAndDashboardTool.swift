import AgentRuntime
import AnalysisKit
import JSON

/// Makes rules and a dashboard for the metrics that a target exposes, or that a Prometheus has of a job.
struct RulesAndDashboardTool: Tool {
    let name: ToolName = "rules_and_dashboard"
    let summary = "Generates recording rules, alerting rules and a Grafana dashboard for the metrics that were found."
    let inputSchema = MonitoringAgent.inputSchema

    /// Promised where the task names no objective: 43 minutes of outage in 30 days.
    private static let defaultPercent = 99.9

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        let job = try MonitoringAgent.job(arguments)
        let given = try ServiceLevelObjective(arguments)
        let target = try await context.monitoredIfReachable(arguments)
        let found: Exposition? =
            if case .prometheus(let server) = target {
                try await context.exposition(of: server, job: job)
            } else {
                try await context.exposition(of: target)
            }
        guard let found, found.sampleCount > 0 else { return .nothingToDo(name) }

        let latency = arguments["latency_milliseconds"]?.integerValue.map { Double($0) / 1_000 }
        let limits = context.limits
        return try await context.threads.run(deadline: context.deadline) { _ throws(AgentError) in
            let rules = RulesWriter(
                families: found.families,
                objective: given
                    ?? ServiceLevelObjective(
                        percent: Self.defaultPercent, windowDays: MonitoringAgent.windowDays),
                job: job, latencySeconds: latency)
            let dashboard = DashboardWriter(found.families, title: job ?? "Service", limits: limits).dashboard
            var evidence = self.evidence(rules: rules.text, dashboard)
            if RequestMetric.best(of: found.families) == nil {
                evidence.notes = ["No metric reports request outcomes, so no error budget alerts were generated."]
            } else if given == nil {
                evidence.notes = [
                    "The alerts assume an objective of \(Self.defaultPercent) %; parameters.objective overrides it."
                ]
            }
            return evidence
        }
    }

    private func evidence(rules: String, _ dashboard: JSONValue?) -> Evidence {
        var evidence = Evidence(tool: name, headline: "a rule file", coverage: Coverage(examined: 1, seen: 1))
        evidence.artifacts = [Artifact("service.rules.yml", mediaType: "application/yaml", content: rules)]
        if let dashboard, let bytes = try? AgentJSON.encode(dashboard) {
            let text = String(decoding: bytes, as: UTF8.self)
            evidence.artifacts.append(Artifact("service.dashboard.json", mediaType: "application/json", content: text))
            evidence.headline +=
                " and a dashboard of \(Grouped.many(dashboard["panels"]?.arrayValue?.count ?? 0, "panel"))"
        }
        evidence.headline += " made"
        return evidence
    }
}
