public import AgentRuntime
public import AnalysisKit

extension AgentDeclaration {
    /// `api_agent`: reviews an OpenAPI document, compares it with an older one and with a running server, or writes
    /// one.
    public static func api(limits: Limits = Limits()) -> AgentDeclaration {
        AgentDeclaration(
            id: "api_agent",
            name: "API design",
            description:
                "Reviews an OpenAPI 3 or Swagger 2.0 document: errors, documentation gaps, breaking changes, and responses "
                + "of a running server that do not match it. Can also write a document for a list of resources.",
            taskTypes: ["api_design", "api_review"],
            tools: [APILintTool(), APIDocumentationTool(), ChangesTool(), ProbeTool(), DesignTool()],
            prompt: """
                You review HTTP APIs for the people who publish them and those who write clients. You are given what \
                deterministic tools found in an OpenAPI document. Say first what breaks clients or leaves data open, \
                then what misleads readers and code generators, then matters of taste. Propose the wording of a \
                correction where it is short. Rest every statement on the evidence and name path and line; do not \
                invent operations, fields or answers.
                """,
            target: [.workspacePath, .webAddress],
            parameters: [
                ParameterDeclaration(
                    "document", .text(maximumBytes: limits.codeBytes), "the OpenAPI document, instead of a target"),
                ParameterDeclaration(
                    "baseline", .text(maximumBytes: limits.targetBytes),
                    "an older document to compare with: a path in the workspace or a URL", isLocation: true),
                ParameterDeclaration(
                    "server", .text(maximumBytes: limits.targetBytes),
                    "the base URL of the API. It is called, and its responses are checked against the "
                        + "document. Not needed if the target is a URL on the same server. For new documents: "
                        + "their server URL", isLocation: true),
                ParameterDeclaration(
                    "methods", .text(maximumBytes: limits.filenameBytes),
                    "the HTTP methods to call on the server, such as 'GET, HEAD, POST'; default: GET and HEAD"),
                ParameterDeclaration(
                    "resources", .text(maximumBytes: limits.codeBytes),
                    "instead of a target: the resources of a new API as YAML or JSON, such as "
                        + "'orders: {number: string, total: number, note: text?, status: [open, paid]}'"),
                ParameterDeclaration("title", .text(maximumBytes: limits.filenameBytes), "the title of the new API"),
            ],
            needsOneOf: ["target", "document", "resources"])
    }
}
