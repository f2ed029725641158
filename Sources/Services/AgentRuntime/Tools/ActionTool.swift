public import AnalysisKit
public import JSON

/// A step's request for an action of an integration.
public struct ActionCall: Sendable {
    public static let tool: ToolName = "integration_action"

    /// A name or an ID.
    public var integration: String
    public var action: String
    /// The action's parameters, as JSON text.
    public var arguments: String

    /// Nil if the parameters name no integration.
    public init?(_ parameters: JSONValue) {
        guard let integration = parameters["integration"]?.stringValue else { return nil }
        (self.integration, action) = (integration, parameters["action"]?.stringValue ?? "")
        arguments = parameters["arguments"]?.stringValue ?? "{}"
    }
}

/// Declares the tool that performs an integration's action. The node runs it itself, because it has the credentials.
public struct ActionTool: Tool {
    public let name: ToolName = ActionCall.tool
    public let hasEffects: Bool = true
    public let summary: String = "Performs one action of a configured integration, exactly once."
    public let inputSchema: JSONValue = [
        "type": "object", "required": ["integration", "action"],
        "properties": [
            "integration": ["type": "string"], "action": ["type": "string"],
            "arguments": ["type": "string", "description": "the action's parameters, as a JSON object"],
        ],
    ]

    public init() {}

    public func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        guard ActionCall(arguments) != nil else { return .nothingToDo(name) }
        throw AgentError.invalidInput([FieldError(field: "parameters.integration", message: "needs a running cluster")])
    }
}

/// Runs `ActionTool` through a function, after all other tools.
public struct ActionHost: ToolHost {
    private let host: any ToolHost
    private let perform: @Sendable (ActionCall) async throws(AgentError) -> Evidence

    public init(_ host: any ToolHost, perform: @escaping @Sendable (ActionCall) async throws(AgentError) -> Evidence) {
        (self.host, self.perform) = (host, perform)
    }

    public func run(_ tools: [any Tool], _ arguments: JSONValue, in session: ToolSession) async throws(AgentError)
        -> [ToolOutcome]
    {
        let others = tools.filter { $0.name != ActionCall.tool }
        guard others.count < tools.count, let call = ActionCall(arguments) else {
            return try await host.run(tools, arguments, in: session)
        }
        let outcomes = others.isEmpty ? [] : try await host.run(others, arguments, in: session)
        let start = ContinuousClock.now
        let evidence = try await perform(call)
        return outcomes + [
            ToolOutcome(evidence, of: ActionCall.tool, durationSeconds: (ContinuousClock.now - start).seconds)
        ]
    }
}

extension AgentDeclaration {
    /// The action that the input asks this agent for.
    public func action(in input: AgentInput) -> ActionCall? {
        tools.contains { $0.name == ActionCall.tool } ? ActionCall(input.arguments) : nil
    }

    /// The agent and input that a step runs with. An action that replaces the target runs alone, and does not get the
    /// target that the task has for its other steps.
    public func narrowed(to input: AgentInput) -> (agent: AgentDeclaration, input: AgentInput) {
        guard needsOneOf.contains("integration"), action(in: input) != nil else { return (self, input) }
        var (agent, input) = (self, input)
        (agent.tools, input.target) = (tools.filter { $0.name == ActionCall.tool }, nil)
        return (agent, input)
    }
}
