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
            "queries": ["type": "string", "description": "PromQL, one expression per line"],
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
                "Checks metrics and alerting rules, queries Prometheus, computes error budgets for service "
                + "level objectives, and generates rules and a dashboard for the metrics it finds.",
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
                    "PromQL queries for a Prometheus server, one expression per line"
                ),
                ParameterDeclaration(
                    "job", .text(maximumBytes: limits.filenameBytes),
                    "the job under which Prometheus scrapes the service, for the rules and the dashboard"),
                ParameterDeclaration(
                    "objective", .text(maximumBytes: 20), "the target percentage of good events, such as 99.9"
                ),
                ParameterDeclaration(
                    "window_days", .wholeNumber(MonitoringAgent.windowRange),
                    "the objective's window in days; default \(MonitoringAgent.windowDays)"),
                ParameterDeclaration(
                    "measured", .text(maximumBytes: 20),
                    "the percentage of good events so far; queried from Prometheus if not given"),
                ParameterDeclaration(
                    "elapsed_days", .wholeNumber(0...MonitoringAgent.windowRange.upperBound),
                    "the number of days of the window measured so far; default: the whole window"),
                ParameterDeclaration(
                    "latency_milliseconds", .wholeNumber(1...3_600_000),
                    "the 99th percentile latency threshold, for an alert"),
            ],
            needsOneOf: [])
    }
}
