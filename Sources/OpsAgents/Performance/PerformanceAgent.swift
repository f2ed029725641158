public import AgentRuntime
public import AnalysisKit

extension AgentDeclaration {
    /// `performance_agent`: measures an address, or reads what programs have written down about their own speed.
    public static func performance(limits: Limits = Limits()) -> AgentDeclaration {
        AgentDeclaration(
            id: "performance_agent",
            name: "Performance analysis",
            description:
                "Finds out what is slow, and why: samples the latency of an address; reads request and query logs, "
                + "PostgreSQL plans and profiles; and finds SQL that cannot be fast.",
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
                    "to send to an address; 60 if not given"),
                ParameterDeclaration(
                    "per_second", .wholeNumber(1...Int64(limits.ops.sampledRequestsPerSecond)),
                    "how many of them a second; 10 if not given"),
                ParameterDeclaration(
                    "slow_ms", .wholeNumber(1...600_000),
                    "from how many milliseconds on a request is slow; 1,000 if not given", isOpenToModels: true),
                ParameterDeclaration(
                    "duration_unit", .oneOf(DurationUnit.allCases.map(\.rawValue)),
                    "of the durations in a log that does not tell"),
            ],
            needsOneOf: ["target", "data"], seeks: "log, query plan, profile or SQL")
    }
}
