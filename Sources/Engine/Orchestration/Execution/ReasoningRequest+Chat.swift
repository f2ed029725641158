import AgentRuntime
import JSON
import Providers

extension ReasoningRequest {
    private static let bytesPerKeptTurn = 1_000

    /// The conversation so far in the providers' terms.
    var chat: ChatRequest {
        var messages = [ChatMessage(.system, instruction), ChatMessage(.user, message)]
        var hasCalls = false
        for turn in turns {
            switch turn {
            case .calls(let calls, let results, let reasoning):
                hasCalls = true
                let asked = calls.map { ToolCall(id: $0.id, name: $0.tool, arguments: $0.arguments) }
                messages.append(ChatMessage(.assistant, "", toolCalls: asked, reasoning: reasoning))
                messages += zip(calls, results).map { ChatMessage(.tool, $1, toolCallID: $0.id) }
            case .misfit(let answer, let objection):
                messages += [ChatMessage(.assistant, answer), ChatMessage(.user, objection)]
            }
        }
        // Not strict: a vendor that does not take the schema as it is would reject the request.
        var chat =
            answerSchema.map { ChatRequest(messages, format: .jsonSchema(name: "report", schema: $0, isStrict: false)) }
            ?? ChatRequest(messages)
        chat.answerTokens = maximumTokens
        chat.toolsAreOptional = answerSchema != nil
        // Some vendors want the tools described as long as the conversation mentions them.
        if mayCall || hasCalls {
            chat.tools = tools.map { ToolDefinition(name: $0.name, description: $0.summary, parameters: $0.schema) }
            chat.toolChoice = mayCall ? .automatic : .none
        }
        return chat
    }

    /// The same within a model's context, leaving a quarter of it for the response. The instruction stays whole; the tools,
    /// the oldest turns and the least severe evidence give way.
    func chat(fitting contextTokens: Int) -> ChatRequest {
        let room = (contextTokens - min(contextTokens / 4, 2 * maximumTokens)) * ChatRequest.bytesPerDenseToken
        var chat = chat
        guard chat.promptBytes > room else { return chat }
        var request = self
        if chat.schemaBytes > room / 4, hasSourceText || !chat.messages.contains(where: { $0.role == .tool }) {
            request.tools.removeAll(where: \.isOptional)
        }
        let free = room - instruction.utf8.count - request.chat.schemaBytes
        // Even a trimmed turn takes room. Calls with effects stay, so that the model does not repeat them.
        if hasSourceText, answerSchema != nil { request.turns = turns.suffix(max(1, free / Self.bytesPerKeptTurn)) }
        request.trimTurns(toBytes: max(free * 2 / 3, free - message.utf8.count))
        chat = request.chat
        chat.messages[1].text = ""
        chat.messages[1].text = messageWithin(room - chat.promptBytes)
        return chat
    }
}
