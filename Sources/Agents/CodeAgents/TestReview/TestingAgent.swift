public import AgentRuntime
public import AnalysisKit

extension AgentDeclaration {
    /// `testing_agent`: reads the tests of a project and the reports of their runs.
    public static func testing(limits: Limits = Limits()) -> AgentDeclaration {
        AgentDeclaration(
            id: "testing_agent",
            name: "Tests",
            description:
                "Reviews a project's tests: inventory, tests that cannot fail or never run, flaky tests, and "
                + "uncovered code. Drafts tests for public functions that no test references.",
            taskTypes: ["testing", "test_generation"],
            tools: [InventoryTool(), TestReportsTool(), UncoveredTool(), UntestedTool()],
            prompt: """
                You advise the people who maintain a project on its tests. You are given what deterministic tools \
                found. Say which gap is the most dangerous and which test would close it, in the order in which you \
                would write them. Coverage is a means: prefer one test of behaviour to ten that only run lines. Rest \
                every statement on the evidence and name path and line. Do not invent results of tests.
                """,
            target: [.workspacePath],
            parameters: [FindingCollector.parameter],
            needsOneOf: ["target"], seeks: "source code in a supported language, or report of a test run")
    }
}
