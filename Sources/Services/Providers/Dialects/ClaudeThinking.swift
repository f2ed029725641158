import JSON

/// The parameters that express a reasoning effort in Anthropic's dialect.
struct ClaudeThinking {
    private(set) var thinking: JSONValue?
    /// The value of `output_config.effort`.
    private(set) var effort: JSONValue?
    /// Whether thinking is on, which rules out the sampling parameters.
    private(set) var isEnabled = false

    init(_ chat: ChatRequest, quirks: ProviderQuirks) {
        guard let level = chat.effort else { return }
        guard level != .off else {
            thinking = ["type": "disabled"]
            return
        }
        let forcesTool = !chat.tools.isEmpty && chat.toolChoice != .automatic && chat.toolChoice != .none
        let mayThink = !forcesTool && chat.messages.last?.role != .assistant
        if quirks.needsThinkingBudget {
            // The budget is part of the output limit, so half of that is left for the response.
            let budget = min(level.budgetTokens, (chat.maximumOutputTokens ?? .max) / 2)
            // These models require the signed thinking before a tool call, which other dialects do not return.
            let continuesCall = chat.messages.last { $0.role == .assistant }?.toolCalls.isEmpty == false
            isEnabled = mayThink && !continuesCall && budget >= ReasoningEffort.minimal.budgetTokens
            if isEnabled { thinking = ["type": "enabled", "budget_tokens": .whole(budget)] }
        } else {
            effort = .string((level == .minimal ? ReasoningEffort.low : level).rawValue)
            isEnabled = mayThink
            if isEnabled { thinking = ["type": "adaptive"] }
        }
    }
}
