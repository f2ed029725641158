public import AgentRuntime
public import AnalysisKit
import JSON

/// What the tools of `monitoring_agent` share.
enum MonitoringAgent {
    /// The days of an objective's window, where the task does not say.
    static let windowDays = 30
    /// The longest burn-rate window is three days; Prometheus seldom keeps more than a quarter of a year.
    static let windowRange: ClosedRange<Int64> = 7...90

    static let inputSchema: JSONValue = [
        "type": "object",
        "properties": [
            "target": [
                "type": "string", "description": "URL of a metrics endpoint or a Prometheus, or a path to rule files",
            ],
            "queries": ["type": "string", "description": "PromQL, one expression a line"],
            "job": ["type": "string", "description": "the job under which Prometheus scrapes the service"],
            "objective": ["type": "string", "description": "percentage of good events, such as 99.9"],
            "window_days": ["type": "integer"],
            "measured": ["type": "string", "description": "percentage of good events so far"],
            "elapsed_days": ["type": "integer"],
            "latency_milliseconds": ["type": "integer"],
        ],
    ]
}

extension AgentDeclaration {
    /// `monitoring_agent`: examines what is measured, what alerts, and what is promised.
    public static func monitoring(limits: Limits = Limits()) -> AgentDeclaration {
        AgentDeclaration(
            id: "monitoring_agent",
            name: "Monitoring",
            description:
                "Judges metrics and alerting rules, asks a Prometheus, does the sums of service level objectives, "
                + "and makes rules and a dashboard for the metrics it finds.",
            taskTypes: ["monitoring"],
            tools: [
                MetricsTool(), ServerTool(), QueriesTool(), AlertRulesTool(), ErrorBudgetTool(),
                RulesAndDashboardTool(),
            ],
            prompt: """
                You help the people who are on call. You are given what deterministic tools read from metrics, \
                alerting rules and a Prometheus. Say first what is broken now, then which failures would go \
                unnoticed, then which alerts would wake somebody up for nothing. Rest every statement on the \
                evidence; do not invent metrics, values or thresholds.
                """,
            target: [.webAddress, .workspacePath],
            parameters: [
                ParameterDeclaration(
                    "queries", .text(maximumBytes: limits.ops.promQLBytes),
                    "PromQL for a Prometheus, one expression a line"
                ),
                ParameterDeclaration(
                    "job", .text(maximumBytes: limits.filenameBytes),
                    "the job under which Prometheus scrapes the service, for the rules and the dashboard"),
                ParameterDeclaration(
                    "objective", .text(maximumBytes: 20), "the percentage of good events that is promised, such as 99.9"
                ),
                ParameterDeclaration(
                    "window_days", .wholeNumber(MonitoringAgent.windowRange),
                    "the days over which the objective holds; \(MonitoringAgent.windowDays) if not given"),
                ParameterDeclaration(
                    "measured", .text(maximumBytes: 20),
                    "the percentage of good events so far; a Prometheus is asked for it"),
                ParameterDeclaration(
                    "elapsed_days", .wholeNumber(0...MonitoringAgent.windowRange.upperBound),
                    "how much of the window was measured; all of it if not given"),
                ParameterDeclaration(
                    "latency_milliseconds", .wholeNumber(1...3_600_000),
                    "what 99 of 100 requests should stay below, for an alert"),
            ],
            needsOneOf: [])
    }
}
