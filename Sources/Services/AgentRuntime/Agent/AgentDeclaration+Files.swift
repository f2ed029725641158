public import AnalysisKit
import JSON

extension AgentDeclaration {
    public static let fixParameter = "fix"
    public static let sarifParameter = "sarif"

    /// The agent with these tools for its model.
    public func using(_ tools: [FileTool]) -> AgentDeclaration {
        var agent = self
        agent.fileTools += tools
        return agent
    }

    /// The agent with a model that can write a patch. The parameter `fix` turns that on or off.
    /// - Parameter goal: tells the model what to write.
    public func writing(byDefault: Bool, _ goal: String) -> AgentDeclaration {
        var agent = using(FileTool.writing)
        agent.writingGoal = goal
        agent.writesByDefault = byDefault
        agent.parameters.append(
            ParameterDeclaration(Self.fixParameter, .flag, "whether the model writes a patch; \(byDefault) by default"))
        return agent
    }

    /// The agent with the findings of other linters.
    public func importingFindings(limits: Limits) -> AgentDeclaration {
        var agent = self
        let description = "a SARIF report to add: its JSON, a file in the workspace, or upload:ID"
        agent.parameters.append(
            ParameterDeclaration(Self.sarifParameter, .text(maximumBytes: limits.codeBytes), description))
        return agent
    }

    /// Whether the model does the work, so that there is no result without one.
    public var needsModel: Bool { !remoteTools.isEmpty || (tools.isEmpty && !fileTools.isEmpty) }

    func writes(for input: AgentInput) -> Bool {
        (declares(Self.fixParameter) ? input.parameters[Self.fixParameter]?.boolValue : nil) ?? writesByDefault
    }
}
