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
                "Reviews an OpenAPI 3 document: faults, gaps in its documentation, changes that break clients, and "
                + "answers of a running server that do not fit it. Or writes a document for a list of resources.",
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
                    "an older document to compare with: a path in the workspace or a URL"),
                ParameterDeclaration(
                    "server", .text(maximumBytes: limits.targetBytes),
                    "the URL before the document's paths. It is asked, and the answers are held against the document. "
                        + "Not needed where the target is a URL of the same server. For new documents: their server"),
                ParameterDeclaration(
                    "methods", .text(maximumBytes: limits.filenameBytes),
                    "which operations of the server are tried, such as 'GET, HEAD, POST'; GET and HEAD if not given"),
                ParameterDeclaration(
                    "resources", .text(maximumBytes: limits.codeBytes),
                    "instead of a target: the resources of a new API as YAML or JSON, such as "
                        + "'orders: {number: string, total: number, note: text?, status: [open, paid]}'"),
                ParameterDeclaration("title", .text(maximumBytes: limits.filenameBytes), "of the new API"),
            ],
            needsOneOf: ["target", "document", "resources"])
    }
}
