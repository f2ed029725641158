/// What a provider's errors have shown about its model, beyond its configuration. Each node learns by itself, and
/// forgets at a reload.
struct LearnedQuirks: Sendable, Equatable {
    private var lacksTools: Bool = false
    private var needsReasoningOff: Bool = false

    func applied(to declared: ProviderQuirks) -> ProviderQuirks {
        var quirks = declared
        if lacksTools { quirks.takesTools = false }
        if needsReasoningOff { quirks.reasoningEffortWithTools = "none" }
        return quirks
    }

    /// Learns from the rejection of a request with tools. Returns whether the error was about tool support.
    mutating func learn(from rejection: String, of provider: ProviderConfiguration) -> Bool {
        let text = rejection.lowercased()
        // Errors can quote the request, so a client must not be able to supply these words: Ollama's message ends with
        // them, after the model's name.
        if text.hasSuffix(" does not support tools"), text.contains(provider.model.lowercased().prefix { $0 != ":" }) {
            lacksTools = true
        } else if Self.noToolsOpenings.contains(where: text.hasPrefix) {
            lacksTools = true
        } else if provider.dialect == .openAIChat, text.hasPrefix("status 400: function tools with reasoning_effort") {
            needsReasoningOff = true
        } else {
            return false
        }
        return true
    }

    /// Of OpenRouter and vLLM.
    private static let noToolsOpenings: [String] = [
        "no endpoints found that support tool use", "status 400: \"auto\" tool choice requires",
    ]
}
