/// What a provider's errors have shown about its model, beyond its configuration. Each node learns by itself, and
/// forgets at a reload.
struct LearnedQuirks: Sendable, Equatable {
    var betaFlags = BetaFlags()
    var repairs = RepairMemory()
    private var lacksTools: Bool = false
    private var needsReasoningOff: Bool = false

    /// Learned from looser evidence, so it applies only where tools are optional.
    private var probablyLacksTools: Bool = false
    private var lacksRoomForReasoning: Bool = false

    func applied(to declared: ProviderQuirks, for request: ChatRequest) -> ProviderQuirks {
        var quirks = declared
        if lacksTools || probablyLacksTools && request.toolsAreOptional { quirks.takesTools = false }
        if lacksRoomForReasoning { quirks.reasoningTokens = 0 }
        if needsReasoningOff { quirks.reasoningEffortWithTools = "none" }
        return quirks
    }

    /// Learns from the rejection of a request. Returns whether the request would now be sent differently.
    mutating func learn(from rejection: String, of request: ChatRequest, by provider: ProviderConfiguration) -> Bool {
        let (text, before) = (rejection.lowercased(), self)
        func mentions(_ words: String...) -> Bool { words.contains(where: text.contains) }
        if !request.tools.isEmpty { learnAboutTools(text, provider) }
        guard self == before else { return true }
        if request.toolsAreOptional, !request.tools.isEmpty, mentions("tool", "function"),
            mentions("support", "enabled")
        {
            probablyLacksTools = true
        } else if request.answerTokens != nil, provider.quirks.reasoningTokens == nil,
            mentions("max_tokens", "max_completion_tokens", "output tokens"),
            !mentions("unsupported parameter", "unrecognized request")
        {
            lacksRoomForReasoning = true
        }
        return self != before
    }

    private mutating func learnAboutTools(_ text: String, _ provider: ProviderConfiguration) {
        // Errors can quote the request, so a client must not be able to supply these words: Ollama's message ends with
        // them, after the model's name.
        if text.hasSuffix(" does not support tools"), text.contains(provider.model.lowercased().prefix { $0 != ":" }) {
            lacksTools = true
        } else if Self.noToolsOpenings.contains(where: text.hasPrefix) {
            lacksTools = true
        } else if provider.dialect == .openAIChat, text.hasPrefix("status 400: function tools with reasoning_effort") {
            needsReasoningOff = true
        }
    }

    /// Of OpenRouter, vLLM and llama.cpp.
    private static let noToolsOpenings: [String] = [
        "no endpoints found that support tool use", "status 400: \"auto\" tool choice requires", "tools param requires",
    ]
}
