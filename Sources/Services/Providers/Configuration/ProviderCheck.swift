import Egress

/// Goes through one provider's settings and collects what is wrong.
struct ProviderCheck {
    let settings: ProviderSettings
    private let path: String
    /// The position in `models`, for an entry of that list.
    private let entry: Int?
    let limits: ProviderLimits
    private(set) var problems: [ProviderConfigurationError.Problem] = []

    init(_ settings: ProviderSettings, at path: String, entry: Int? = nil, limits: ProviderLimits) {
        self.settings = settings
        self.path = path
        self.entry = entry
        self.limits = limits
    }

    /// What could not be read is not missing as well.
    mutating func report(_ field: String, _ message: String) {
        guard settings.unreadableFields[field] == nil else { return }
        problems.append(.init(field: location(of: field), message: message))
    }

    private func location(of field: String) -> String {
        guard let entry, !settings.inheritedFields.contains(field) else { return "\(path).\(field)" }
        return "\(path).models[\(entry)].\(field)"
    }

    /// Each part is checked even when one before it failed.
    mutating func provider(secret: (SecretReference) -> Secret?) -> ProviderConfiguration? {
        problems = settings.unreadableFields.sorted { $0.key < $1.key }.map {
            .init(field: location(of: $0.key), message: $0.value)
        }
        let id = checkedID()
        let tier = checkedTier()
        let dialect = checkedDialect()
        let model = checkedModel("model", settings.model)
        let embeddingModel = settings.embeddingModel.flatMap { checkedModel("embedding_model", $0) }
        let modelName = settings.modelName.flatMap { checkedModel("model_name", $0) }
        let weight = checkedCount("weight", settings.weight)
        var access = checkedAccess(dialect)
        let urls = checkedURLs(dialect, access, model: model, embeddingModel: embeddingModel)
        let keys = checkedKeys(secret, isAWS: access.credential.isAWS)
        addHeaders(to: &access, dialect, key: keys.first, secret: secret)
        let price = checkedPrice()
        let embeddingPrice = checkedEmbeddingPrice(chat: price)
        let deadlines = checkedDeadlines()
        let rates = ProviderRateLimits(
            requestsPerMinute: checkedCount("requests_per_minute", settings.requestsPerMinute),
            tokensPerMinute: checkedCount("tokens_per_minute", settings.tokensPerMinute),
            concurrentRequests: checkedCount("concurrent_requests", settings.concurrentRequests))
        let contextTokens = checkedCount("context_tokens", settings.contextTokens)
        let outputTokens = checkedOutputTokens()
        let deprecation = checkedDeprecation()
        let quirks = checkedQuirks(dialect)
        let trust = checkedTrust(urls)
        guard problems.isEmpty, let id, let tier, let dialect, let urls, let model else { return nil }
        let fields = ProviderConfiguration.Fields(
            id: id, tier: tier, dialect: dialect, baseURL: settings.baseURL ?? "", urls: urls, model: model,
            modelName: modelName ?? ProviderConfiguration.publicName(of: model), weight: weight, access: access,
            embeddingModel: embeddingModel, keys: keys, keyFiles: settings.apiKeyFile ?? [], price: price,
            embeddingPrice: embeddingPrice,
            deadlines: deadlines,
            wholeAnswerTime: settings.firstByteTimeoutSeconds == nil ? deadlines.total : deadlines.firstByte,
            limits: rates,
            contextTokens: contextTokens, maximumOutputTokens: outputTokens, deprecatedAfter: deprecation,
            quirks: quirks, trust: trust)
        return ProviderConfiguration(fields)
    }

    private mutating func checkedID() -> ProviderID? {
        let id = settings.id ?? ""
        let allowed = "abcdefghijklmnopqrstuvwxyz0123456789._-"
        guard !id.isEmpty, id.utf8.count <= 64, id.allSatisfy(allowed.contains) else {
            report("id", "must be 1 to 64 characters of a-z, 0-9, \".\", \"_\", \"-\"")
            return nil
        }
        guard id != ProviderID.builtin.text else {
            report("id", "\"\(id)\" is the name of the built-in synthesiser")
            return nil
        }
        return ProviderID(id)
    }

    private mutating func checkedTier() -> ProviderTier? {
        let tier = settings.tier.flatMap(ProviderTier.init)
        if tier == nil {
            report("tier", "must be \(ProviderTier.range.lowerBound) to \(ProviderTier.range.upperBound)")
        }
        return tier
    }

    private mutating func checkedDialect() -> Dialect? {
        let dialect = settings.dialect.flatMap(Dialect.init)
        if dialect == nil {
            report("dialect", "must be one of \(Dialect.allCases.map(\.rawValue).joined(separator: ", "))")
        }
        return dialect
    }

    private mutating func checkedURLs(
        _ dialect: Dialect?, _ access: ProviderAccess, model: String?, embeddingModel: String?
    ) -> ProviderURLs? {
        guard let text = settings.baseURL else {
            report("base_url", "is required")
            return nil
        }
        do throws(PolicyDenial) {
            let base = try EgressURL(text)
            if base.pathAndQuery.contains("?") { report("base_url", "must not have a query") }
            guard let wire = dialect?.wire, let model else { return nil }
            let embeddings = embeddingModel.flatMap { name in
                wire.embeddingsPath(model: name).map { access.path($0, model: name) }
            }
            if embeddingModel != nil, embeddings == nil {
                report("embedding_model", "is not supported by the \(settings.dialect ?? "") dialect")
            }
            func chatURL(isStream: Bool) throws(PolicyDenial) -> EgressURL {
                let own = wire.chatPath(model: model, isStream: isStream)
                return try base.appending(path: access.path(own, model: model, isStream: isStream))
            }
            func url(_ path: String, if exists: Bool) throws(PolicyDenial) -> EgressURL? {
                guard exists else { return nil }
                return try base.appending(path: access.path(path, model: model))
            }
            let hasResponses = settings.responses == true
            return ProviderURLs(
                chat: try chatURL(isStream: false), chatStream: try chatURL(isStream: true),
                embeddings: try embeddings.map { path throws(PolicyDenial) in try base.appending(path: path) },
                responses: try url(OpenAIResponses.path, if: hasResponses),
                compaction: try url("\(OpenAIResponses.path)/compact", if: hasResponses || dialect == .openAIResponses),
                completions: try url("/completions", if: dialect == .openAIChat && settings.completions != false))
        } catch {
            report("base_url", "\(error)")
            return nil
        }
    }

    private mutating func checkedModel(_ field: String, _ model: String?) -> String? {
        guard let model, !model.isEmpty, model.utf8.count <= 256, model.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7f })
        else {
            report(field, "must be 1 to 256 visible ASCII characters")
            return nil
        }
        return model
    }

    private mutating func checkedTrust(_ urls: ProviderURLs?) -> TLSTrust {
        guard let file = settings.caFile else { return .system }
        if !file.hasPrefix("/") { report("ca_file", "must be an absolute path") }
        if urls?.chat.endpoint.scheme == .http { report("ca_file", "conflicts with base_url, which uses http") }
        return .authorities(file: file)
    }
}
