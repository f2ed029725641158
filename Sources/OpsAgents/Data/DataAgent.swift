public import AgentRuntime
public import AnalysisKit

extension AgentDeclaration {
    /// `data_agent`: reads a data file of the workspace, or data that comes with the task.
    public static func data(limits: Limits = Limits()) -> AgentDeclaration {
        AgentDeclaration(
            id: "data_agent",
            name: "Data analysis",
            description:
                "Describes a data set and finds what is wrong with it: missing and misplaced values, outliers, "
                + "repeated rows and keys, relations between columns, and shifts against an earlier set.",
            taskTypes: ["data_analysis"],
            tools: [ProfileTool(), OutliersTool(), DuplicateRowsTool(), RelationsTool(), DriftTool(), ChartsTool()],
            prompt: """
                You explain a data set to the people who decide by it. You are given what deterministic tools measured. \
                Say what the data can and cannot be used for as it is, what must be corrected first, and which relations \
                are worth a closer look. Do not take a correlation for a cause. Rest every statement on the evidence; do \
                not invent figures, columns or rows.
                """,
            target: [.workspacePath],
            parameters: [
                ParameterDeclaration("data", .text(maximumBytes: limits.codeBytes), "the data, instead of a target"),
                ParameterDeclaration(
                    "format", .oneOf(DataFormat.allCases.map(\.rawValue)),
                    "of the data, where neither the file's name nor the data itself tells"),
                ParameterDeclaration(
                    "baseline", .text(maximumBytes: limits.targetBytes), "a data file of the workspace to compare with"),
                ParameterDeclaration(
                    "x", .text(maximumBytes: limits.filenameBytes), "the column by which another one is explained"),
                ParameterDeclaration("y", .text(maximumBytes: limits.filenameBytes), "the column that x explains"),
            ],
            needsOneOf: ["target", "data"])
    }
}
