extension ProviderCheck {
    /// Parts of the names of the models that precede reasoning levels.
    private static let thinkingBudgetModels = [
        "claude-3", "haiku-4", "opus-4-0", "opus-4-1", "opus-4-2025", "opus-4-5", "opus-4@", "sonnet-4-0",
        "sonnet-4-2025", "sonnet-4-5", "sonnet-4@", "gemini-2",
    ]

    mutating func checkedQuirks(_ dialect: Dialect?) -> ProviderQuirks {
        var quirks = ProviderQuirks()
        quirks.takesSampling = settings.sampling ?? quirks.takesSampling
        quirks.takesTools = settings.tools ?? quirks.takesTools
        quirks.toolChoice = checkedWord("tool_choice", settings.toolChoice) ?? dialect?.toolChoice ?? quirks.toolChoice
        quirks.takesFormatWithTools = settings.formatWithTools ?? (dialect == .cohereChat ? false : nil)
        quirks.takesStop = settings.stop ?? quirks.takesStop
        quirks.takesImages = settings.images
        quirks.takesPDFs = settings.pdfs
        quirks.takesDeveloperRole = settings.developerRole ?? quirks.takesDeveloperRole
        quirks.allowedParameters = Set(settings.allowParameters ?? [])
        quirks.cachesPrompts = settings.promptCaching ?? quirks.cachesPrompts
        quirks.reasoningTokens = settings.reasoningTokens
        if !(0...limits.outputTokens).contains(settings.reasoningTokens ?? 0) {
            report("reasoning_tokens", "must be 0 to \(limits.outputTokens)")
        }
        quirks.embeddingBatch =
            checkedCount("embedding_batch", settings.embeddingBatch) ?? dialect?.embeddingBatch ?? quirks.embeddingBatch
        quirks.reasoningEffortWithTools = settings.reasoningEffortWithTools
        quirks.returnsBase64Embeddings = settings.embeddingBase64 ?? quirks.returnsBase64Embeddings
        quirks.takesEmbeddingTokens = settings.embeddingTokens ?? quirks.takesEmbeddingTokens
        let names = "\(settings.model ?? "") \(settings.modelName ?? "")"
        quirks.needsThinkingBudget = Self.thinkingBudgetModels.contains { names.contains($0) }
        // Reasoning models reject the older name, and a deployment's name does not reveal its model.
        if settings.platform == CloudPlatform.azure.rawValue { quirks.outputLimitField = .maxCompletionTokens }
        quirks.outputLimitField =
            checkedWord("output_limit_field", settings.outputLimitField) ?? quirks.outputLimitField
        quirks.seedField = checkedWord("seed_field", settings.seedField) ?? quirks.seedField
        quirks.asksForStreamUsage = settings.streamUsage ?? quirks.asksForStreamUsage
        quirks.requiredToolChoice =
            checkedWord("required_tool_choice", settings.requiredToolChoice) ?? quirks.requiredToolChoice
        quirks.takesJSONSchema = settings.jsonSchema ?? quirks.takesJSONSchema
        quirks.replaysReasoning = settings.replayReasoning ?? quirks.replaysReasoning
        quirks.toolCallIDs = checkedWord("tool_call_ids", settings.toolCallIDs) ?? quirks.toolCallIDs
        if let dialect, dialect != .openAIChat {
            let given: [(String, Bool)] = [
                ("output_limit_field", settings.outputLimitField != nil), ("seed_field", settings.seedField != nil),
                ("stream_usage", settings.streamUsage != nil), ("responses", settings.responses != nil),
                ("developer_role", settings.developerRole != nil), ("completions", settings.completions != nil),
                ("required_tool_choice", settings.requiredToolChoice != nil),
                ("json_schema", settings.jsonSchema != nil), ("replay_reasoning", settings.replayReasoning != nil),
                ("tool_call_ids", settings.toolCallIDs != nil),
                ("reasoning_effort_with_tools", settings.reasoningEffortWithTools != nil),
                ("embedding_base64", settings.embeddingBase64 != nil),
                ("embedding_tokens", settings.embeddingTokens != nil),
            ]
            for (field, isGiven) in given where isGiven {
                report(field, "is for the \(Dialect.openAIChat.rawValue) dialect only")
            }
        }
        return quirks
    }

    mutating func checkedWord<Word: RawRepresentable<String> & CaseIterable>(_ field: String, _ text: String?)
        -> Word?
    {
        guard let text else { return nil }
        let word = Word(rawValue: text)
        if word == nil {
            report(field, "must be one of \(Word.allCases.map(\.rawValue).joined(separator: ", "))")
        }
        return word
    }
}
