public import AgentRuntime
public import AnalysisKit

extension AgentDeclaration {
    /// `documentation_agent`: reads what a project says about itself, and writes what can be written from its sources.
    public static func documentation(limits: Limits = Limits()) -> AgentDeclaration {
        AgentDeclaration(
            id: "documentation_agent",
            name: "Documentation",
            description:
                "Checks a project's documentation: public symbols with missing or outdated doc comments, the "
                + "README, dead links and broken commands. Writes an outline of the public interface, a "
                + "changelog and a module diagram.",
            taskTypes: ["documentation"],
            tools: [
                CoverageTool(), ReadmeTool(), MarkdownTool(), WebLinksTool(), OutlineTool(), ChangelogTool(),
                ModulesTool(),
            ],
            prompt: """
                You help the people who maintain a project to document it. You are given what deterministic tools \
                found. Say what a newcomer would stumble over first, and which explanations would save the most \
                questions. A wrong explanation is worse than a missing one. Rest every statement on the evidence and \
                name path and line. Do not describe what the code does beyond what the evidence says.
                """,
            target: [.workspacePath],
            parameters: [
                ParameterDeclaration(
                    "follow_links", .flag, "whether to request the web pages that documents link to; true by default"),
                FindingCollector.parameter,
            ],
            needsOneOf: ["target"], seeks: "source code or Markdown document")
    }
}
