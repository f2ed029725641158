public import AgentRuntime
public import AnalysisKit

extension AgentDeclaration {
    /// `data_agent`: reads the tables of a file, a directory or an archive, or data that comes with the task.
    public static func data(limits: Limits = Limits()) -> AgentDeclaration {
        AgentDeclaration(
            id: "data_agent",
            name: "Data analysis",
            description:
                "Profiles a data set and finds its problems: missing and mistyped values, outliers, "
                + "duplicate rows and keys, correlations between columns, and drift from a baseline.",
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
                    "the data format, if it cannot be detected from the file name or the content"),
                ParameterDeclaration(
                    "decimal", .oneOf(DecimalSign.allCases.map(\.rawValue)),
                    "the decimal sign, if the numbers are ambiguous"),
                ParameterDeclaration(
                    "date_order", .oneOf(DateOrder.allCases.map(\.rawValue)),
                    "the order of day and month, if the dates are ambiguous"),
                ParameterDeclaration(
                    "baseline", .text(maximumBytes: limits.targetBytes), "a data file in the workspace to compare to",
                    isLocation: true),
                ParameterDeclaration(
                    "x", .text(maximumBytes: limits.filenameBytes), "the independent column of the regression"),
                ParameterDeclaration(
                    "y", .text(maximumBytes: limits.filenameBytes), "the dependent column of the regression"),
            ],
            needsOneOf: ["target", "data"])
    }
}
