import JSON

/// A request in the form that one provider accepts. What the provider lacks is emulated, or dropped and named.
struct AdaptedRequest: Sendable {
    private(set) var request: ChatRequest
    /// The parameters that have no effect at this provider, by the client's names.
    private(set) var dropped: [String] = []
    /// Stop sequences that the provider rejects; the router cuts the text itself.
    private(set) var ownStops: [String] = []

    /// Room for reasoning where the provider declares none. With an agent's response it stays below the 8,000 output
    /// tokens that some models allow at most.
    private static let defaultReasoningTokens: Int = 6_000
    /// A higher limit is sent only to a provider that declares its own, since a model rejects one above its maximum.
    private static let commonOutputTokens: Int = 8_000

    /// - Throws: `refused` for a request that the provider cannot serve.
    init(_ original: ChatRequest, for provider: ProviderConfiguration, quirks: ProviderQuirks) throws(ProviderFailure) {
        request = original
        adaptParameters(provider)
        try adaptTools(quirks)
        adaptFormat(provider.dialect, quirks)
        adaptStops(provider.dialect, quirks)
        adaptSampling(provider.dialect, quirks)
        try adaptLength(provider, quirks)
    }

    private mutating func adaptParameters(_ provider: ProviderConfiguration) {
        guard let extras = request.extras, extras.dialect != provider.dialect else { return }
        dropExtras()
    }

    mutating func dropExtras() {
        dropped += request.extras?.members.map(\.name) ?? []
        request.extras = nil
    }

    private mutating func adaptTools(_ quirks: ProviderQuirks) throws(ProviderFailure) {
        guard !request.tools.isEmpty else { return }
        guard quirks.takesTools else {
            guard request.toolsAreOptional || request.toolChoice == .none else {
                throw .refused(.unsupported, "the model does not support tools")
            }
            return request.removeTools()
        }
        // An agent that needs no further tool needs its schema instead.
        if request.toolsAreOptional, request.toolChoice == .none, quirks.takesFormatWithTools != true {
            return request.removeTools()
        }
        if let effort = quirks.reasoningEffortWithTools {
            var extras = request.extras ?? ExtraParameters(dialect: .openAIChat, members: [])
            let name = "reasoning_effort"
            if extras.members.contains(where: { $0.name == name && $0.value != .string(effort) }) {
                dropped.append(name)
            }
            extras.members.removeAll { $0.name == name }
            request.extras = extras
            request.reasoningEffort = effort
        }
        if case .function(let name) = request.toolChoice, quirks.toolChoice != .named {
            request.tools.removeAll { $0.name != name }
            request.toolChoice = .required
        }
        if request.toolChoice == .required, quirks.toolChoice == .automatic {
            let names = request.tools.map(\.name).joined(separator: ", ")
            request = request.instructed("You must respond with a call to one of these tools: \(names).")
            request.toolChoice = .automatic
            dropped.append("tool_choice")
        }
    }

    private mutating func adaptFormat(_ dialect: Dialect, _ quirks: ProviderQuirks) {
        // An agent does not risk a rejection by a provider that declares nothing; a client gets what it asked for.
        var isAccepted = request.tools.isEmpty || quirks.takesFormatWithTools ?? !request.toolsAreOptional
        if isAccepted, dialect == .anthropicMessages,
            case .jsonSchema(let name, let schema, let strict) = request.format
        {
            let closed = schema.closedSchema
            isAccepted = closed != nil
            request.format = .jsonSchema(name: name, schema: closed ?? schema, isStrict: strict)
        }
        guard !isAccepted, request.format != .text else { return }
        // An agent's instruction contains the schema already.
        if !request.toolsAreOptional { request = request.instructed(takesJSONSchema: false, takesAnyJSON: false) }
        request.format = .text
        dropped.append("response_format")
    }

    private mutating func adaptStops(_ dialect: Dialect, _ quirks: ProviderQuirks) {
        request.stop.removeAll(where: \.isEmpty)
        ownStops = request.stop.filter { !quirks.takesStop || dialect == .anthropicMessages && $0.isBlank }
        request.stop.removeAll(where: ownStops.contains)
    }

    /// The dialects leave these out themselves.
    private mutating func adaptSampling(_ dialect: Dialect, _ quirks: ProviderQuirks) {
        let isAnthropic = dialect == .anthropicMessages
        if request.temperature != nil, !quirks.takesSampling { dropped.append("temperature") }
        if request.topP != nil, !quirks.takesSampling || isAnthropic && request.temperature != nil {
            dropped.append("top_p")
        }
        if request.seed != nil, isAnthropic { dropped.append("seed") }
    }

    private mutating func adaptLength(_ provider: ProviderConfiguration, _ quirks: ProviderQuirks)
        throws(ProviderFailure)
    {
        // Ollama would cut the beginning of the prompt without an error.
        if provider.dialect == .ollamaChat, let context = provider.contextTokens, request.estimatedTokens > context {
            throw .refused(
                .contextLength, "the prompt has about \(request.estimatedTokens) tokens; context_tokens is \(context)")
        }
        guard request.maximumOutputTokens == nil, request.answerTokens != nil || request.affordableTokens != nil else {
            return
        }
        let needed = request.answerTokens.map { $0 + (quirks.reasoningTokens ?? Self.defaultReasoningTokens) }
        var limit = needed ?? provider.maximumOutputTokens ?? Self.commonOutputTokens
        limit = min(limit, provider.maximumOutputTokens ?? .max, request.affordableTokens ?? .max)
        if let context = provider.contextTokens {
            limit = min(limit, max(context / 4, context - request.promptBytes / ChatRequest.bytesPerDenseToken))
        }
        request.maximumOutputTokens = max(1, limit)
    }
}

extension ChatRequest {
    /// Of JSON with identifiers, for a small vocabulary: few prompts have more tokens than this predicts.
    public static let bytesPerDenseToken: Int = 2

    /// Turns earlier calls and their results into text, which a model without tool support can read.
    fileprivate mutating func removeTools() {
        let names = messages.toolNames
        tools = []
        messages = messages.map { message in
            if let id = message.toolCallID {
                return ChatMessage(.user, "Result of \(names[id] ?? id): \(message.text)")
            }
            guard !message.toolCalls.isEmpty else { return message }
            let calls = message.toolCalls.map { "I called \($0.name) with \($0.arguments)." }
            return ChatMessage(.assistant, ([message.text] + calls).filter { !$0.isEmpty }.joined(separator: "\n"))
        }
    }
}

extension String {
    var isBlank: Bool { allSatisfy(\.isWhitespace) }
}
