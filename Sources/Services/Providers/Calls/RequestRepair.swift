import JSON

/// A single change that a provider's rejection calls for. The rest of the request stays as it is.
enum RequestRepair: Sendable, Hashable {
    case remove(ParameterPath)
    case renameOutputLimit(OutputLimitField)
    case emulateStop
    case emulateSchema
    /// The server has no endpoint for text completions or compactions.
    case emulateEndpoint
    case useThinkingBudget
    case useCommonEffort
    case removeEffort
    case hoistEffort
    case demoteSystemTurns

    /// Without one of these, the response would not be the one that was requested.
    private static let indispensable: Set<String> = [
        "content", "format", "input", "instructions", "messages", "model", "prompt", "response_format", "role",
        "schema", "stream", "stream_options", "system", "text", "tool_calls", "tool_choice", "tools", "type",
    ]

    /// Returns the repairs that a rejection suggests, the smallest first.
    static func candidates(after rejection: String, of sent: AdaptedRequest) -> [RequestRepair] {
        let message = rejection.hasPrefix("status ") ? rejection.dropFirst("status 400: ".count) : rejection[...]
        let text = message.lowercased()
        func mentions(_ words: String...) -> Bool { words.contains { text.contains($0) } }
        let path = ParameterPath(rejectedBy: message)
        var repairs: [RequestRepair] = []

        if sent.provider.dialect == .openAIChat {
            if text.hasPrefix("unsupported parameter:"), mentions("'max_tokens'"), mentions("max_completion_tokens") {
                repairs.append(.renameOutputLimit(.maxCompletionTokens))
            } else if path?.text == "max_completion_tokens" || text.hasPrefix("extra inputs are not permitted") {
                repairs.append(.renameOutputLimit(.maxTokens))
            }
        }
        if sent.request.original?.dialect == .anthropicMessages, mentions("role"),
            mentions("system", "'user' or 'assistant'")
        {
            repairs.append(.demoteSystemTurns)
        }
        if let path, let repair = Self.repair(of: path, in: sent.request) { repairs.append(repair) }
        if sent.isTranslated, let effort = sent.request.effort,
            mentions("effort", "think", "reasoning", "'\(effort.rawValue)'")
        {
            let lacksLevels = mentions("adaptive", "effort", "thinking level", "thinking_level")
            repairs.append(.useCommonEffort)
            if lacksLevels { repairs.append(.useThinkingBudget) }
            repairs.append(.removeEffort)
        }
        return repairs
    }

    /// Whether a rejection is about what the model supports, and not about one request's content or values.
    static func isGeneral(_ rejection: String) -> Bool {
        let text = rejection.lowercased()
        if text.contains("unsupported value") {
            return ["temperature", "top_p", "effort"].contains { text.contains($0) }
        }
        return [
            "support", "not permitted", "unknown", "unrecognized", "deprecated", "expected tags", "unexpected role",
        ].contains {
            text.contains($0)
        }
    }

    private static func repair(of path: ParameterPath, in request: ChatRequest) -> RequestRepair? {
        let name = path.text
        if name == "stop" || name == "stop_sequences" { return .emulateStop }
        if name.hasPrefix("messages."), path.lastName == "output_config" { return .hoistEffort }
        if request.format != .text, ["output_config", "output_config.format", "output_format"].contains(name) {
            return .emulateSchema
        }
        let isEssential = request.original?.essentialParameters.contains(name) == true
        return isEssential || indispensable.contains(path.lastName) ? nil : .remove(path)
    }

    func apply(to quirks: inout ProviderQuirks) {
        switch self {
        case .renameOutputLimit(let field): quirks.outputLimitField = field
        case .emulateStop: quirks.takesStop = false
        case .emulateSchema: quirks.takesJSONSchema = false
        case .useThinkingBudget: quirks.needsThinkingBudget = true
        case .remove, .emulateEndpoint, .useCommonEffort, .removeEffort, .hoistEffort, .demoteSystemTurns: break
        }
    }

    /// Returns the name of the parameter that is no longer sent as given, if there is one.
    func apply(to request: inout ChatRequest) -> String? {
        switch self {
        case .remove(let path):
            let wasTranslated = request.removeParameter(path.text)
            guard var original = request.original else { return wasTranslated ? path.text : nil }
            guard path.remove(from: &original.body) else { return nil }
            if path.text == "reasoning_effort" { request.effort = nil }
            request.original = original
            return path.text
        case .useCommonEffort, .removeEffort:
            guard request.original == nil, let effort = request.effort else { return nil }
            request.effort = self == .useCommonEffort ? effort.common : nil
            return request.effort == effort ? nil : "reasoning_effort"
        case .hoistEffort: return request.original?.hoistEffort() == true ? "messages.output_config" : nil
        case .demoteSystemTurns: return request.original?.demoteSystemTurns() == true ? "messages.role" : nil
        case .renameOutputLimit, .emulateStop, .emulateSchema, .emulateEndpoint, .useThinkingBudget: return nil
        }
    }
}

extension ChatRequest {
    /// Removes an optional parameter from the translation, and returns whether it was set.
    mutating func removeParameter(_ name: String) -> Bool {
        switch name {
        case "temperature": return temperature.take() != nil
        case "top_p": return topP.take() != nil
        case "seed": return seed.take() != nil
        default:
            guard let position = extras?.members.firstIndex(where: { $0.name == name }) else { return false }
            extras?.members.remove(at: position)
            return true
        }
    }
}
