import JSON

/// A request in the form that one provider accepts. What the provider lacks is emulated, or dropped and named.
struct AdaptedRequest: Sendable {
    private(set) var request: ChatRequest
    /// The provider, configured for the endpoint that receives this request.
    let provider: ProviderConfiguration
    /// The parameters that have no effect at this provider, by the client's names.
    private(set) var dropped: [String] = []
    /// Stop sequences that the provider rejects; the router cuts the text itself.
    private(set) var ownStops: [String] = []
    /// Whether the messages, the tools or the format had to change, so that the client's own body cannot be forwarded.
    private var isEmulated = false

    /// Room for reasoning where the provider declares none. With an agent's response it stays below the 8,000 output
    /// tokens that some models allow at most.
    private static let defaultReasoningTokens: Int = 6_000
    /// A higher limit is sent only to a provider that declares its own, since a model rejects one above its maximum.
    private static let commonOutputTokens: Int = 8_000

    /// - Throws: `refused` for a request that the provider cannot serve.
    init(_ original: ChatRequest, for provider: ProviderConfiguration, quirks: ProviderQuirks) throws(ProviderFailure) {
        request = original
        self.provider = provider
        adaptParameters(provider)
        try adaptContent(provider.dialect, quirks)
        try adaptTools(provider.dialect, quirks)
        adaptFormat(provider.dialect, quirks)
        adaptStops(provider.dialect, quirks)
        adaptSampling(provider.dialect, quirks)
        try adaptLength(provider, quirks)
        adaptEffort(provider.dialect, quirks)
    }

    /// Prepares the client's own body. Returns false if the provider needs the translation instead.
    mutating func forward(to provider: ProviderConfiguration, acceptsOpaqueContent: () -> Bool) throws(ProviderFailure)
        -> Bool
    {
        guard !isEmulated, var original = request.original.take() else { return false }
        var policy = ForwardingPolicy(provider)
        try policy.apply(to: &original)
        guard !policy.hasOpaqueContent || acceptsOpaqueContent() else {
            throw .refused(
                .contentPolicy, "files cannot be redacted, and the provider is not in privacy.trusted_providers")
        }
        original.address(to: provider, like: request)
        dropped += policy.dropped
        request.original = original
        return true
    }

    func emptyEndings(of asked: ChatRequest) -> EmptyEndings {
        isTranslated || request.original?.dialect == .openAIChat ? asked.emptyEndings : .any
    }

    var isTranslated: Bool { request.original == nil }

    private mutating func adaptContent(_ dialect: Dialect, _ quirks: ProviderQuirks) throws(ProviderFailure) {
        if isTranslated, dialect != .openAIResponses { request.mergeSystemMessages() }
        if request.omitsOlderFiles { dropped.append(ChatRequest.olderFiles) }
        guard request.fileCount > 0 else { return }
        let hasStoredFiles = !request.storedFileTypes.isEmpty
        let readsPDFs = provider.reads(FileSource.pdfType) ?? hasStoredFiles
        for position in request.messages.indices {
            for (index, part) in request.messages[position].parts.enumerated() {
                let omitted: String? =
                    switch part {
                    case .text: nil
                    case .image(let image): image.isReadable(in: dialect, quirks) ? nil : "image"
                    case .file(let file): !isTranslated || readsPDFs && file.pdf != nil ? nil : file.kind
                    }
                guard let omitted else { continue }
                guard !hasStoredFiles else { throw .refused(.unsupported, "the model cannot read \(omitted) content") }
                request.messages[position].parts[index] = .note(omitting: omitted)
                dropped.append("content.\(omitted)")
                isEmulated = true
            }
        }
    }

    private mutating func adaptParameters(_ provider: ProviderConfiguration) {
        guard isTranslated, let extras = request.extras else { return }
        let isMapped = extras.dialect == .openAIChat && provider.dialect == .openAIResponses
        let kept = extras.members.filter { member in
            !request.isMinimal
                && (extras.dialect == provider.dialect
                    || isMapped && OpenAIResponses.chatParameters.contains(member.name))
        }
        dropped += extras.members.filter { !kept.contains($0) }.map(\.name)
        var policy = ForwardingPolicy(provider)
        request.extras?.members = policy.permitted(kept)
        dropped += policy.dropped
    }

    private mutating func adaptEffort(_ dialect: Dialect, _ quirks: ProviderQuirks) {
        guard isTranslated, dialect == .anthropicMessages, request.effort != nil else { return }
        let reasoning = ClaudeThinking(request, quirks: quirks)
        if reasoning.thinking == nil, reasoning.effort == nil { dropped.append("reasoning_effort") }
        guard reasoning.isEnabled else { return }
        for name in ["temperature", "top_p", "top_k"] where request.removeParameter(name) { dropped.append(name) }
    }

    private mutating func adaptTools(_ dialect: Dialect, _ quirks: ProviderQuirks) throws(ProviderFailure) {
        guard !request.tools.isEmpty else { return }
        guard quirks.takesTools else {
            guard request.toolsAreOptional || request.toolChoice == .none else {
                throw .refused(.unsupported, "the model does not support tools")
            }
            dropped.append("tools")
            isEmulated = true
            return request.removeTools()
        }
        // An agent that needs no further tool needs its schema instead.
        if request.toolsAreOptional, request.toolChoice == .none, quirks.takesFormatWithTools != true {
            return request.removeTools()
        }
        if dialect == .openAIChat, let effort = quirks.reasoningEffortWithTools {
            var extras = request.extras ?? ExtraParameters(dialect: .openAIChat, members: [])
            let name = "reasoning_effort"
            if request.reasoningEffort ?? effort != effort
                || extras.members.contains(where: { $0.name == name && $0.value != .string(effort) })
            {
                dropped.append(name)
            }
            extras.members.removeAll { $0.name == name }
            request.extras = extras
            request.reasoningEffort = effort
        }
        if case .function(let name) = request.toolChoice, quirks.toolChoice != .named {
            request.tools.removeAll { $0.name != name }
            request.toolChoice = .required
            isEmulated = true
        }
        if request.toolChoice == .required, quirks.toolChoice == .automatic {
            let names = request.tools.map(\.name).joined(separator: ", ")
            request = request.instructed("You must respond with a call to one of these tools: \(names).")
            request.toolChoice = .automatic
            dropped.append("tool_choice")
            isEmulated = true
        }
    }

    private mutating func adaptFormat(_ dialect: Dialect, _ quirks: ProviderQuirks) {
        // An agent does not risk a rejection by a provider that declares nothing; a client gets what it asked for.
        var isAccepted = request.tools.isEmpty || quirks.takesFormatWithTools ?? !request.toolsAreOptional
        if case .jsonSchema = request.format, !quirks.takesJSONSchema { isEmulated = true }
        if isAccepted, isTranslated, dialect == .anthropicMessages,
            case .jsonSchema(let name, let schema, let strict) = request.format
        {
            let closed = schema.closedSchema
            isAccepted = closed != nil && quirks.takesJSONSchema
            request.format = .jsonSchema(name: name, schema: closed ?? schema, isStrict: strict)
        }
        guard !isAccepted, request.format != .text else { return }
        // An agent's instruction contains the schema already.
        if !request.toolsAreOptional { request = request.instructed(takesJSONSchema: false, takesAnyJSON: false) }
        request.format = .text
        dropped.append("response_format")
        isEmulated = true
    }

    private mutating func adaptStops(_ dialect: Dialect, _ quirks: ProviderQuirks) {
        request.stop.removeAll(where: \.isEmpty)
        ownStops = request.stop.filter {
            !quirks.takesStop || dialect == .openAIResponses || dialect == .anthropicMessages && $0.isBlank
        }
        request.stop.removeAll(where: ownStops.contains)
        if !ownStops.isEmpty { isEmulated = true }
    }

    /// The dialects leave these out themselves.
    private mutating func adaptSampling(_ dialect: Dialect, _ quirks: ProviderQuirks) {
        let isAnthropic = dialect == .anthropicMessages && isTranslated
        if request.temperature != nil, !quirks.takesSampling { dropped.append("temperature") }
        if request.topP != nil, !quirks.takesSampling || isAnthropic && request.temperature != nil {
            dropped.append("top_p")
        }
        if request.seed != nil, isAnthropic || dialect == .openAIResponses { dropped.append("seed") }
    }

    private mutating func adaptLength(_ provider: ProviderConfiguration, _ quirks: ProviderQuirks)
        throws(ProviderFailure)
    {
        // Ollama would cut the beginning of the prompt without an error.
        if provider.dialect == .ollamaChat, let context = provider.contextTokens, request.estimatedTokens > context {
            throw .refused(
                .contextLength, "the prompt has about \(request.estimatedTokens) tokens; context_tokens is \(context)")
        }
        let hasOwnLimit = request.answerTokens != nil || request.affordableTokens != nil
        if let asked = request.maximumOutputTokens ?? (hasOwnLimit ? nil : provider.defaultOutputTokens) {
            var limit = min(asked, provider.maximumOutputTokens ?? .max)
            // Servers reject a limit that does not fit into the context beside the prompt.
            if isTranslated, let context = provider.contextTokens, limit + request.estimatedTokens > context {
                limit = min(limit, outputTokens(fitting: context))
            }
            if limit < request.maximumOutputTokens ?? 0 { dropped.append("max_tokens") }
            request.maximumOutputTokens = limit
            return
        }
        guard hasOwnLimit else {
            return
        }
        let needed = request.answerTokens.map { $0 + (quirks.reasoningTokens ?? Self.defaultReasoningTokens) }
        var limit = needed ?? provider.maximumOutputTokens ?? Self.commonOutputTokens
        limit = min(limit, provider.maximumOutputTokens ?? .max, request.affordableTokens ?? .max)
        if let context = provider.contextTokens {
            limit = min(limit, outputTokens(fitting: context))
        }
        request.maximumOutputTokens = max(1, limit)
    }

    private func outputTokens(fitting context: Int) -> Int {
        max(1, context / 4, context - request.promptBytes / ChatRequest.bytesPerDenseToken)
    }
}

extension ChatRequest {
    /// The name under which `omitsOlderFiles` is reported as dropped.
    public static let olderFiles = "content.older_files"

    /// Of JSON with identifiers, for a small vocabulary: few prompts have more tokens than this predicts.
    public static let bytesPerDenseToken: Int = 2

    /// Turns earlier calls and their results into text, which a model without tool support can read.
    mutating func removeTools() {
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
