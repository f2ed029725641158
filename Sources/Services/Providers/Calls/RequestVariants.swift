import JSON

/// The forms in which one request is sent to one provider, each after the rejection of the one before: the client's
/// own body, its translation, and the translation without anything optional. Vendors do not bill a rejection.
struct RequestVariants {
    /// Lower numbers in an error message are status codes and dates.
    private static let fewestOutputTokens = 2_048
    private static let universalOutputTokens = 4_096
    private static let limitFields = ["max_tokens", "max_completion_tokens", "max_output_tokens"]

    private var request: ChatRequest
    private var hasLoweredLimit = false
    /// The parameters that were given up after rejections.
    private(set) var dropped: [String] = []

    init(_ request: ChatRequest, for provider: ProviderConfiguration) throws(ProviderFailure) {
        self.request = request
        if request.original?.dialect != provider.dialect || request.original?.unsupportedParameter(at: provider) != nil
        {
            try stopForwarding()
        }
    }

    /// Redacts and adapts the current variant.
    mutating func prepare(
        for provider: ProviderConfiguration, learned: LearnedQuirks, hooks: ProviderRouter.Hooks
    ) throws(ProviderFailure) -> (adapted: AdaptedRequest, isRedacted: Bool) {
        let permitted = try hooks.outgoing(request, provider.id)
        var adapted = try AdaptedRequest(
            permitted, for: provider, quirks: learned.applied(to: provider.quirks, for: request))
        guard let original = permitted.original else { return (adapted, permitted != request) }
        if try adapted.forward(to: provider, acceptsOpaqueContent: { hooks.acceptsOpaqueContent(provider.id) }) {
            return (adapted, original.body.isEdited)
        }
        // Only the client's body was redacted, so the translation starts again.
        try stopForwarding()
        return try prepare(for: provider, learned: learned, hooks: hooks)
    }

    /// Adopts the model's output limit from a rejection. It is not remembered, because an error can quote the request.
    mutating func lowerOutputLimit(after rejection: String, of sent: ChatRequest, by provider: ProviderConfiguration)
        -> Bool
    {
        guard !hasLoweredLimit, request.answerTokens == nil,
            let limit = sent.maximumOutputTokens ?? provider.defaultOutputTokens,
            Self.limitFields.contains(where: { rejection.contains($0) }), !rejection.contains("budget_tokens")
        else { return false }
        let numbers: [Int] = rejection.split { !$0.isNumber }.compactMap { Int($0) }
        let named = numbers.filter { $0 >= Self.fewestOutputTokens && $0 < limit }
        // The client's own limit is only lowered to one that the provider names.
        let fallback =
            request.maximumOutputTokens == nil && limit > Self.universalOutputTokens ? Self.universalOutputTokens : nil
        guard let lower = named.max() ?? fallback else { return false }
        if request.maximumOutputTokens != nil { dropped.append("max_tokens") }
        request.maximumOutputTokens = lower
        hasLoweredLimit = true
        return true
    }

    /// The limit that the router chose may be what did not fit into the context.
    mutating func lowerDefaultLimit(of sent: ChatRequest) -> Bool {
        guard request.maximumOutputTokens == nil, request.answerTokens == nil,
            sent.maximumOutputTokens ?? 0 > Self.universalOutputTokens
        else { return false }
        request.maximumOutputTokens = Self.universalOutputTokens
        return true
    }

    /// Moves to the next variant, and returns false if there is none.
    mutating func simplify() -> Bool {
        guard !request.isMinimal, request.original?.essentialParameters.isEmpty != false else { return false }
        request.isMinimal = request.original == nil
        request.original = nil
        return true
    }

    private mutating func stopForwarding() throws(ProviderFailure) {
        if let name = request.original?.essentialParameters.first {
            throw .refused(.unsupported, "the provider does not support \(name)")
        }
        request.original = nil
    }
}

extension ChatRequest {
    /// Whether the provider would receive the same as for another request.
    func isSent(like other: ChatRequest, to provider: ProviderConfiguration, isStream: Bool) -> Bool {
        func body(of request: ChatRequest) -> JSONValue {
            guard var body = request.original?.body else {
                return provider.dialect.wire.body(request, for: provider, isStream: isStream)
            }
            body.fill("stream", with: false)
            return JSONValue(body)
        }
        return (original?.headers ?? []) == (other.original?.headers ?? []) && body(of: self) == body(of: other)
    }
}
