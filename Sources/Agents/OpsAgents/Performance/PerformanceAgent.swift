public import AgentRuntime
public import AnalysisKit

extension AgentDeclaration {
    /// `performance_agent`: measures an address, or reads what programs have written down about their own speed.
    public static func performance(limits: Limits = Limits()) -> AgentDeclaration {
        AgentDeclaration(
            id: "performance_agent",
            name: "Performance analysis",
            description:
                "Finds what is slow and why: samples the latency of a URL; reads request and query logs, "
                + "PostgreSQL plans and profiles; and finds inefficient SQL.",
            taskTypes: ["performance_analysis"],
            tools: [LatencyTool(), RequestLogTool(), QueryLogTool(), PlansTool(), SQLTool(), StacksTool()],
            prompt: """
                You explain to the people who run a service why it is slow. You are given what deterministic tools \
                measured. Begin with what costs users the most time, name its cause as far as the evidence shows it, and \
                say what to change and how to check that it helped. Tell medians from tails, and a slow request from a \
                frequent one. Rest every statement on the evidence; do not invent figures, routes or queries.
                """,
            target: [.workspacePath, .webAddress],
            parameters: [
                ParameterDeclaration(
                    "data", .text(maximumBytes: limits.codeBytes),
                    "a log, a plan, a profile or SQL, instead of a target"),
                ParameterDeclaration(
                    "requests", .wholeNumber(1...Int64(limits.ops.sampledRequests)),
                    "the number of requests to send to a URL; default 60"),
                ParameterDeclaration(
                    "per_second", .wholeNumber(1...Int64(limits.ops.sampledRequestsPerSecond)),
                    "requests per second; default 10"),
                ParameterDeclaration(
                    "slow_ms", .wholeNumber(1...600_000),
                    "the threshold in milliseconds for a slow request; default 1,000", isOpenToModels: true),
                ParameterDeclaration(
                    "duration_unit", .oneOf(DurationUnit.allCases.map(\.rawValue)),
                    "the unit of durations in a log that does not state one"),
                ParameterDeclaration(
                    "format", .text(maximumBytes: limits.targetBytes),
                    "the access log's layout, if it is not detected: a name such as haproxy, "
                        + "or an nginx or Apache format string"),
            ],
            needsOneOf: ["target", "data"], seeks: "log in a known format (see parameters.format), query plan, profile or SQL")
    }
}
