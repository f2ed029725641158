/// A provider as the operator wrote it in the configuration, nothing checked. Field names in files are the snake-case
/// ones of ``CodingKeys``. Keys are referred to, never written here.
public struct ProviderSettings: Sendable, Equatable {
    public var id: String?
    public var tier: Int?
    /// One of ``Dialect``.
    public var dialect: String?
    /// Up to but without the dialect's own path: `https://api.openai.com/v1`, `http://localhost:11434`.
    public var baseURL: String?
    public var model: String?
    /// Further models. Each entry is complete: decoding adds the fields that it inherits from the provider.
    public var models: [ProviderSettings] = []
    /// In an entry of `models`: the fields whose errors are reported for the provider.
    var inheritedFields: Set<String> = []
    public var modelName: String?
    public var weight: Int?
    /// One of ``CloudPlatform``.
    public var platform: String?
    public var auth: String?
    public var awsRegion: String?
    public var apiVersion: String?
    /// Further headers of every call, by name.
    var headers: [String: HeaderSetting]?
    /// The model's entry in the ``PriceList``.
    public var priceID: String?
    public var cacheWriteUSDPerMillionTokens: Double?
    public var longCacheWriteUSDPerMillionTokens: Double?
    /// The prices of service tiers and audio, and the price factors.
    var additionalPrices: [CodingKeys: Double] = [:]
    public var embeddingModel: String?
    /// The environment variables that hold a key each.
    public var apiKeyEnv: [String]?
    /// The files that hold a key each.
    public var apiKeyFile: [String]?
    public var inputUSDPerMillionTokens: Double?
    public var outputUSDPerMillionTokens: Double?
    /// What the provider allows the cluster as a whole.
    public var requestsPerMinute: Int?
    public var tokensPerMinute: Int?
    public var concurrentRequests: Int?
    public var connectTimeoutSeconds: Double?
    public var firstByteTimeoutSeconds: Double?
    public var idleTimeoutSeconds: Double?
    public var totalTimeoutSeconds: Double?
    public var contextTokens: Int?
    public var maxOutputTokens: Int?
    /// False for a model that refuses a temperature.
    public var sampling: Bool?
    /// The day on which the vendor takes the model away: `2026-07-24`.
    public var deprecatedAfter: String?
    /// A PEM file with the only authorities that this provider's certificate may come from.
    public var caFile: String?
    /// In the catalogue: the rules of its model also hold for other models whose name starts with this.
    public var modelFamily: String?
    public var cachedInputUSDPerMillionTokens: Double?
    public var embeddingUSDPerMillionTokens: Double?
    public var longPromptTokens: Int?
    public var longPromptInputUSDPerMillionTokens: Double?
    public var longPromptOutputUSDPerMillionTokens: Double?
    // What the model supports, see ``ProviderQuirks``.
    public var tools: Bool?
    public var toolChoice: String?
    public var reasoningEffortWithTools: String?
    public var formatWithTools: Bool?
    public var stop: Bool?
    public var images: Bool?
    public var pdfs: Bool?
    public var allowParameters: [String]?
    public var promptCaching: Bool?
    public var responses: Bool?
    public var completions: Bool?
    public var developerRole: Bool?
    public var reasoningTokens: Int?
    public var embeddingBatch: Int?
    public var embeddingBase64: Bool?
    public var embeddingTokens: Bool?
    // The quirks of OpenAI's dialect, see ``ProviderQuirks``.
    public var outputLimitField: String?
    public var seedField: String?
    public var streamUsage: Bool?
    public var requiredToolChoice: String?
    public var jsonSchema: Bool?
    public var replayReasoning: Bool?
    public var toolCallIDs: String?
    /// What is wrong with fields of the file, by their names: one that nobody knows, most likely misspelt, or a value of another kind.
    public var unreadableFields: [String: String] = [:]

    public init(
        id: String? = nil, tier: Int? = nil, dialect: String? = nil, baseURL: String? = nil, model: String? = nil
    ) {
        self.id = id
        self.tier = tier
        self.dialect = dialect
        self.baseURL = baseURL
        self.model = model
    }
}

/// Where a key is kept.
public enum SecretReference: Sendable, Hashable {
    case environment(String)
    case file(String)
}

/// Everything that is wrong with the configured providers.
public struct ProviderConfigurationError: Error, Sendable, Hashable, CustomStringConvertible {
    /// One mistake: the field (`providers[2].base_url`) and what is wrong with it.
    public struct Problem: Sendable, Hashable, CustomStringConvertible {
        public let field: String
        public let message: String

        public var description: String { "\(field): \(message)" }
    }

    /// At least one, in the order of the file.
    public let problems: [Problem]

    public var description: String { problems.map(\.description).joined(separator: "\n") }
}
