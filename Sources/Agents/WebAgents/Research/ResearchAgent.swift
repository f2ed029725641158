public import AgentRuntime
public import AnalysisKit

extension AgentDeclaration {
    /// `research_agent`: answers a question from pages and public searches, in the words of its sources.
    public static func research(limits: Limits = Limits()) -> AgentDeclaration {
        AgentDeclaration(
            id: "research_agent",
            name: "Research",
            description:
                "Reads the given pages, searches arXiv, GitHub, npm and crates.io, and summarises what they "
                + "say about a question, citing a source for each sentence.",
            taskTypes: ["research"],
            tools: [ResearchTool(), SearchTool()],
            prompt: """
                You answer a question for people who will act on the answer. You are given sentences from sources, each with \
                the number of its source and passage. Answer first, then give the reasons; say where sources disagree, how \
                old and how close to the matter they are, and what they leave open. Put the number of the source behind \
                every statement. Do not add what no source says.
                """,
            target: [.webAddress],
            parameters: [
                ParameterDeclaration(
                    "question", .text(maximumBytes: limits.web.questionBytes), "the question to research"),
                ParameterDeclaration(
                    "pages", .text(maximumBytes: limits.codeBytes), "URLs of pages to read, with spaces between them",
                    isLocation: true),
                ParameterDeclaration(
                    "search", .text(maximumBytes: 100),
                    "where to search: arxiv, github, npm, crates; all of them if no page is given"),
                ParameterDeclaration(
                    "follow_links", .flag, "whether to follow the pages' links within their sites; true by default"),
            ]
                + SearchService.allCases.map {
                    ParameterDeclaration(
                        $0.parameter, .text(maximumBytes: limits.targetBytes), "an alternative URL for \($0.title)",
                        isLocation: true)
                },
            needsOneOf: [], needsAnyOf: ["question", "pages", "target"])
    }
}
