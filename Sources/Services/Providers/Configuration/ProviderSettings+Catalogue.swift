/// The providers that come with the program: `Catalogue/providers.yaml`, in the order of their tiers.
///
/// A catalogue makes nothing active: what the operator does not name is never called, whatever keys the environment has.
public enum ProviderCatalogue {
    /// YAML, in the form of the setting `providers`.
    public static var shippedFile: [UInt8] { PackageResources.providers_yaml }
}

extension ProviderSettings {
    /// What the operator wrote, and for the rest what the catalogue knows of the provider with this id.
    ///
    /// Facts about the catalogue's model hold for no other; nor do quirks for another dialect. A reference to keys takes
    /// the place of the catalogue's.
    /// Imported prices take precedence over the catalogue's.
    public func filled(from catalogue: [ProviderSettings], prices: PriceList = PriceList()) -> ProviderSettings {
        var result = self
        if hasOwnModel {
            prices.fill(&result, resolved: withDefaults(from: catalogue))
            result = result.withDefaults(from: catalogue)
        }
        result.models = models.map { $0.filled(from: catalogue, prices: prices) }
        return result
    }

    private func withDefaults(from catalogue: [ProviderSettings]) -> ProviderSettings {
        guard id != nil, let known = catalogue.first(where: { $0.id == id }) else { return self }
        var filled = self
        func fill<Value>(_ field: WritableKeyPath<ProviderSettings, Value?>) {
            if filled[keyPath: field] == nil { filled[keyPath: field] = known[keyPath: field] }
        }
        fill(\.tier)
        fill(\.dialect)
        fill(\.platform)
        fill(\.weight)
        // The credential for one platform must never go to another.
        let isSamePlatform = filled.platform == known.platform
        if isSamePlatform {
            fill(\.baseURL)
            fill(\.auth)
            fill(\.awsRegion)
            fill(\.apiVersion)
        }
        // A header may hold a credential for the catalogue's address.
        if filled.baseURL == known.baseURL { fill(\.headers) }
        fill(\.model)
        fill(\.requestsPerMinute)
        fill(\.tokensPerMinute)
        fill(\.concurrentRequests)
        fill(\.connectTimeoutSeconds)
        fill(\.firstByteTimeoutSeconds)
        fill(\.idleTimeoutSeconds)
        fill(\.totalTimeoutSeconds)
        fill(\.caFile)
        if isSamePlatform, apiKeyEnv == nil, apiKeyFile == nil {
            fill(\.apiKeyEnv)
            fill(\.apiKeyFile)
        }
        if filled.model == known.model, inputUSDPerMillionTokens == nil {
            fill(\.cachedInputUSDPerMillionTokens)
            fill(\.cacheWriteUSDPerMillionTokens)
            fill(\.longCacheWriteUSDPerMillionTokens)
            fill(\.longPromptTokens)
            fill(\.longPromptInputUSDPerMillionTokens)
            fill(\.longPromptOutputUSDPerMillionTokens)
        }
        if filled.model == known.model {
            fill(\.inputUSDPerMillionTokens)
            fill(\.outputUSDPerMillionTokens)
            fill(\.modelName)
            fill(\.priceID)
            fill(\.contextTokens)
            fill(\.maxOutputTokens)
            fill(\.deprecatedAfter)
        }
        if filled.model == known.model || known.modelFamily.map({ filled.model?.hasPrefix($0) }) == true {
            fill(\.sampling)
            fill(\.tools)
            fill(\.toolChoice)
            fill(\.formatWithTools)
            fill(\.stop)
            fill(\.images)
            fill(\.pdfs)
            fill(\.reasoningTokens)
            if filled.dialect == known.dialect { fill(\.reasoningEffortWithTools) }
        }
        if filled.dialect == known.dialect {
            if isSamePlatform { fill(\.embeddingModel) }
            if filled.embeddingModel == known.embeddingModel { fill(\.embeddingUSDPerMillionTokens) }
            fill(\.embeddingBatch)
            fill(\.embeddingBase64)
            fill(\.embeddingTokens)
            fill(\.outputLimitField)
            fill(\.seedField)
            fill(\.streamUsage)
            fill(\.requiredToolChoice)
            fill(\.jsonSchema)
            fill(\.replayReasoning)
            fill(\.toolCallIDs)
            fill(\.developerRole)
            fill(\.completions)
            // A proxy at another address may have Chat Completions only.
            if filled.baseURL == known.baseURL { fill(\.responses) }
        }
        return filled
    }
}
