import JSON

extension OriginalRequest {
    /// Sets the model, and applies what the provider's settings declare about single parameters.
    /// - Parameter adapted: the translation of this request for the same provider.
    mutating func address(to provider: ProviderConfiguration, like adapted: ChatRequest) {
        let quirks = provider.quirks
        body.set("model", to: .string(provider.model))
        limitOutput(to: adapted.maximumOutputTokens ?? provider.defaultOutputTokens, quirks)
        if !quirks.takesSampling {
            body.set("temperature", to: nil)
            body.set("top_p", to: nil)
        }
        fitCallIDs(to: dialect == .anthropicMessages ? .token : quirks.toolCallIDs, in: adapted.messages)
        guard dialect == .openAIChat else { return }

        if let effort = adapted.reasoningEffort { body.set("reasoning_effort", to: .string(effort)) }
        if adapted.toolChoice == .required, body["tool_choice"]?.stringValue != nil {
            body.set("tool_choice", to: .string(quirks.requiredToolChoice.rawValue))
        }
        if quirks.seedField != .seed, let seed = adapted.seed {
            body.set("seed", to: nil)
            body.set(quirks.seedField.rawValue, to: .whole(seed))
        }
        body.edit("messages") { messages in
            messages.editChildren { _, message in
                if quirks.replaysReasoning, message.given("tool_calls") != nil {
                    message.fill("reasoning_content", with: "")
                }
                if !quirks.takesDeveloperRole, message["role"]?.stringValue == "developer" {
                    message.set("role", to: "system")
                }
            }
        }
        // The cost of a stream is known only from its token counts.
        if case .bool(true)? = body["stream"]?.value, quirks.asksForStreamUsage {
            body.fill("stream_options", with: [:])
            body.edit("stream_options") { $0.set("include_usage", to: true) }
        } else {
            body.set("stream_options", to: nil)
        }
    }

    private mutating func limitOutput(to tokens: Int?, _ quirks: ProviderQuirks) {
        // A compaction has no such parameter.
        guard let tokens, operation != .compaction else { return }
        if dialect == .openAIChat {
            let used = operation == .completion ? OutputLimitField.maxTokens : quirks.outputLimitField
            // A server that ignored the other spelling would have no limit.
            for field in OutputLimitField.allCases {
                body.set(field.rawValue, to: field == used ? .whole(tokens) : nil)
            }
            return
        }
        let field = dialect == .openAIResponses ? "max_output_tokens" : "max_tokens"
        guard body[field]?.integerValue != Int64(tokens) else { return }
        body.set(field, to: .whole(tokens))
        body.edit("thinking") { thinking in
            if thinking["budget_tokens"]?.integerValue ?? 0 >= tokens {
                thinking.set("budget_tokens", to: .whole(tokens - 1))
            }
        }
    }

    /// After a failover, the conversation has IDs that another provider created.
    private mutating func fitCallIDs(to form: ToolCallIDForm, in messages: [ChatMessage]) {
        var fitted: [String: String] = [:]
        for call in messages.lazy.flatMap(\.toolCalls) {
            let id = form.fitting(call.id)
            if id != call.id { fitted[call.id] = id }
        }
        guard !fitted.isEmpty else { return }
        func fit(_ node: inout JSONNode) {
            node.editChildren { name, child in
                if name == "id" || name.hasSuffix("_id") {
                    child.editText { fitted[$0] ?? $0 }
                } else if name != "input" {
                    fit(&child)
                }
            }
        }
        body.edit(conversationField, fit)
    }
}
