import JSON

/// The forms in which one request is sent to one provider, each after the rejection of the one before: the client's
/// own body, its translation, and the translation without anything optional. Before it moves to the next form, it tries
/// the repairs that the rejection suggests. Vendors do not bill a rejection.
struct RequestVariants {
    /// Lower numbers in an error message are status codes and dates.
    private static let fewestOutputTokens = 2_048
    private static let universalOutputTokens = 4_096
    private static let limitFields = ["max_tokens", "max_completion_tokens", "max_output_tokens", "maximum tokens"]
    private static let mostRepairs = 16

    private let asked: ChatRequest
    private var request: ChatRequest
    private var hasLoweredLimit = false
    private var repairs: [RequestRepair]
    /// The repairs that also hold for later requests of this kind.
    private(set) var generalRepairs: [RequestRepair]
    /// The beta flags that only this request leaves out, because no probe has decided about them.
    var doubtfulFlags: Set<String> = []
    /// The parameters that were given up after rejections.
    private var dropped: [String] = []

    init(_ request: ChatRequest, repairs: [RequestRepair]) {
        asked = request
        self.request = request
        self.repairs = repairs
        generalRepairs = repairs
    }

    /// Redacts and adapts the current variant.
    mutating func prepare(
        for configured: ProviderConfiguration, learned: LearnedQuirks, hooks: ProviderRouter.Hooks
    ) throws(ProviderFailure) -> (adapted: AdaptedRequest, changes: RequestChanges) {
        let provider = try target(at: configured, learned: learned)
        var permitted = try hooks.outgoing(request, provider.id)
        var changes = RequestChanges(dropped: dropped)
        changes.isRedacted = permitted.original?.body.isEdited ?? (permitted != request)
        changes.redactedValues = permitted.redactedValues
        // The forwarding policy and the output limit are applied afterwards, so no repair can undo them.
        for repair in repairs {
            if let name = repair.apply(to: &permitted) { changes.dropped.append(name) }
        }
        if var original = permitted.original.take() {
            changes.isForwarded = true
            changes.dropped += learned.betaFlags.removeRejected(from: &original, and: doubtfulFlags).map {
                "beta.\($0)"
            }
            permitted.original = original
        }
        var adapted = try AdaptedRequest(permitted, for: provider, quirks: provider.quirks)
        if changes.isForwarded,
            try !adapted.forward(to: provider, acceptsOpaqueContent: { hooks.acceptsOpaqueContent(provider.id) })
        {
            // Only the client's body was redacted, so the translation starts again.
            try stopForwarding()
            return try prepare(for: configured, learned: learned, hooks: hooks)
        }
        changes.dropped += adapted.dropped
        return (adapted, changes)
    }

    /// Returns the provider with what was learned about it, and with the endpoint for the current variant.
    private mutating func target(at configured: ProviderConfiguration, learned: LearnedQuirks) throws(ProviderFailure)
        -> ProviderConfiguration
    {
        var provider = configured
        var quirks = learned.applied(to: provider.quirks, for: request)
        for repair in repairs { repair.apply(to: &quirks) }
        if quirks != provider.quirks { provider.update { $0.quirks = quirks } }
        let chat = provider.withResponsesDialect(for: asked) ?? provider
        guard let original = request.original else { return chat }
        let own = original.operation == .chat ? chat : provider.withEndpoint(for: original.operation)
        if let own, own.dialect == original.dialect, original.unsupportedParameter(at: own) == nil,
            !repairs.contains(.emulateEndpoint)
        {
            return own
        }
        try stopForwarding()
        return chat
    }

    /// Adds the first of these repairs that has not been tried, and returns false if there is none.
    mutating func repair(with candidates: [RequestRepair], isGeneral: Bool) -> Bool {
        guard repairs.count < Self.mostRepairs, let next = candidates.first(where: { !repairs.contains($0) }) else {
            return false
        }
        repairs.append(next)
        if isGeneral { generalRepairs.append(next) }
        return true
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
        // A chat is no substitute for a completion or a compaction that the provider has found invalid.
        if let original = request.original, original.operation != .chat { return false }
        request.isMinimal = request.original == nil
        if request.isMinimal, request.reasoningEffort.take() != nil { dropped.append("reasoning_effort") }
        request.original = nil
        return true
    }

    private mutating func stopForwarding() throws(ProviderFailure) {
        if let name = request.original?.essentialParameters.first {
            throw .refused(.unsupported, "the provider does not support \(name)")
        }
        if request.original?.operation == .compaction { request.requestSummary() }
        request.original = nil
    }
}

extension AdaptedRequest {
    /// Whether the provider would receive the same as for another request.
    func isSent(like other: AdaptedRequest, isStream: Bool) -> Bool {
        (request.original?.headers ?? []) == (other.request.original?.headers ?? [])
            && body(isStream: isStream) == other.body(isStream: isStream)
    }

    private func body(isStream: Bool) -> JSONValue {
        guard var body = request.original?.body else {
            return provider.dialect.wire.body(request, for: provider, isStream: isStream)
        }
        body.fill("stream", with: false)
        return JSONValue(body)
    }
}
