extension ProviderSettings: Decodable {
    public enum CodingKeys: String, CodingKey, CaseIterable {
        case id, tier, dialect, model, sampling
        case models, weight, platform, auth, headers
        case modelName = "model_name"
        case awsRegion = "aws_region"
        case apiVersion = "api_version"
        case priceID = "price_id"
        case cacheWriteUSDPerMillionTokens = "cache_write_usd_per_million_tokens"
        case longCacheWriteUSDPerMillionTokens = "cache_write_1h_usd_per_million_tokens"
        case flexInput = "flex_input_usd_per_million_tokens"
        case flexOutput = "flex_output_usd_per_million_tokens"
        case flexCachedInput = "flex_cached_input_usd_per_million_tokens"
        case priorityInput = "priority_input_usd_per_million_tokens"
        case priorityOutput = "priority_output_usd_per_million_tokens"
        case priorityCachedInput = "priority_cached_input_usd_per_million_tokens"
        case fastInput = "fast_input_usd_per_million_tokens"
        case fastOutput = "fast_output_usd_per_million_tokens"
        case fastCachedInput = "fast_cached_input_usd_per_million_tokens"
        case ultrafastInput = "ultrafast_input_usd_per_million_tokens"
        case ultrafastOutput = "ultrafast_output_usd_per_million_tokens"
        case ultrafastCachedInput = "ultrafast_cached_input_usd_per_million_tokens"
        case audioInput = "audio_input_usd_per_million_tokens"
        case audioOutput = "audio_output_usd_per_million_tokens"
        case priceFactor = "price_factor"
        case regionalPriceFactor = "regional_price_factor"
        case usInferencePriceFactor = "us_inference_price_factor"
        case modelFamily = "model_family"
        case cachedInputUSDPerMillionTokens = "cached_input_usd_per_million_tokens"
        case embeddingUSDPerMillionTokens = "embedding_usd_per_million_tokens"
        case longPromptTokens = "long_prompt_tokens"
        case longPromptInputUSDPerMillionTokens = "long_prompt_input_usd_per_million_tokens"
        case longPromptOutputUSDPerMillionTokens = "long_prompt_output_usd_per_million_tokens"
        case tools
        case toolChoice = "tool_choice"
        case reasoningEffortWithTools = "reasoning_effort_with_tools"
        case formatWithTools = "format_with_tools"
        case stop
        case images
        case pdfs
        case allowParameters = "allow_parameters"
        case promptCaching = "prompt_caching"
        case responses, completions
        case developerRole = "developer_role"
        case reasoningTokens = "reasoning_tokens"
        case embeddingBatch = "embedding_batch"
        case embeddingBase64 = "embedding_base64"
        case embeddingTokens = "embedding_tokens"
        case baseURL = "base_url"
        case embeddingModel = "embedding_model"
        case apiKeyEnv = "api_key_env"
        case apiKeyFile = "api_key_file"
        case inputUSDPerMillionTokens = "input_usd_per_million_tokens"
        case outputUSDPerMillionTokens = "output_usd_per_million_tokens"
        case requestsPerMinute = "requests_per_minute"
        case tokensPerMinute = "tokens_per_minute"
        case concurrentRequests = "concurrent_requests"
        case connectTimeoutSeconds = "connect_timeout_seconds"
        case firstByteTimeoutSeconds = "first_byte_timeout_seconds"
        case idleTimeoutSeconds = "idle_timeout_seconds"
        case totalTimeoutSeconds = "total_timeout_seconds"
        case contextTokens = "context_tokens"
        case maxOutputTokens = "max_output_tokens"
        case deprecatedAfter = "deprecated_after"
        case caFile = "ca_file"
        case outputLimitField = "output_limit_field"
        case seedField = "seed_field"
        case streamUsage = "stream_usage"
        case requiredToolChoice = "required_tool_choice"
        case jsonSchema = "json_schema"
        case replayReasoning = "replay_reasoning"
        case toolCallIDs = "tool_call_ids"
    }

    public init(from decoder: any Decoder) throws {
        let fields = try ProviderFields(decoder)
        self.init(fields)
        do {
            models = try fields.modelEntries().map { ProviderSettings($0) }
        } catch {
            unreadableFields["models"] = "must be a list of model names, or of mappings with a model field"
        }
    }

    private init(_ fields: ProviderFields) {
        var unreadable = fields.misplaced
        /// Nil for a value of another kind too, so that the mistakes after it are found.
        func value<Value: Decodable>(_ key: CodingKeys) -> Value? {
            do {
                return try fields.decode(Value.self, key)
            } catch {
                unreadable[key.rawValue] = "must be \(Self.kind(of: Value.self))"
                return nil
            }
        }
        /// One value, or a list of them.
        func list(_ key: CodingKeys) -> [String]? {
            if let one = try? fields.decode(String.self, key) { return [one] }
            return value(key)
        }
        inheritedFields = fields.inherited
        id = value(.id)
        tier = value(.tier)
        dialect = value(.dialect)
        baseURL = value(.baseURL)
        model = fields.bareModel ?? value(.model)
        modelName = value(.modelName)
        weight = value(.weight)
        platform = value(.platform)
        auth = value(.auth)
        awsRegion = value(.awsRegion)
        apiVersion = value(.apiVersion)
        headers = value(.headers)
        priceID = value(.priceID)
        cacheWriteUSDPerMillionTokens = value(.cacheWriteUSDPerMillionTokens)
        longCacheWriteUSDPerMillionTokens = value(.longCacheWriteUSDPerMillionTokens)
        embeddingModel = value(.embeddingModel)
        apiKeyEnv = list(.apiKeyEnv)
        apiKeyFile = list(.apiKeyFile)
        inputUSDPerMillionTokens = value(.inputUSDPerMillionTokens)
        outputUSDPerMillionTokens = value(.outputUSDPerMillionTokens)
        requestsPerMinute = value(.requestsPerMinute)
        tokensPerMinute = value(.tokensPerMinute)
        concurrentRequests = value(.concurrentRequests)
        connectTimeoutSeconds = value(.connectTimeoutSeconds)
        firstByteTimeoutSeconds = value(.firstByteTimeoutSeconds)
        idleTimeoutSeconds = value(.idleTimeoutSeconds)
        totalTimeoutSeconds = value(.totalTimeoutSeconds)
        contextTokens = value(.contextTokens)
        maxOutputTokens = value(.maxOutputTokens)
        sampling = value(.sampling)
        deprecatedAfter = value(.deprecatedAfter)
        modelFamily = value(.modelFamily)
        cachedInputUSDPerMillionTokens = value(.cachedInputUSDPerMillionTokens)
        embeddingUSDPerMillionTokens = value(.embeddingUSDPerMillionTokens)
        longPromptTokens = value(.longPromptTokens)
        longPromptInputUSDPerMillionTokens = value(.longPromptInputUSDPerMillionTokens)
        longPromptOutputUSDPerMillionTokens = value(.longPromptOutputUSDPerMillionTokens)
        tools = value(.tools)
        toolChoice = value(.toolChoice)
        reasoningEffortWithTools = value(.reasoningEffortWithTools)
        formatWithTools = value(.formatWithTools)
        stop = value(.stop)
        images = value(.images)
        pdfs = value(.pdfs)
        allowParameters = list(.allowParameters)
        promptCaching = value(.promptCaching)
        responses = value(.responses)
        completions = value(.completions)
        developerRole = value(.developerRole)
        reasoningTokens = value(.reasoningTokens)
        embeddingBatch = value(.embeddingBatch)
        embeddingBase64 = value(.embeddingBase64)
        embeddingTokens = value(.embeddingTokens)
        caFile = value(.caFile)
        outputLimitField = value(.outputLimitField)
        seedField = value(.seedField)
        streamUsage = value(.streamUsage)
        requiredToolChoice = value(.requiredToolChoice)
        jsonSchema = value(.jsonSchema)
        replayReasoning = value(.replayReasoning)
        toolCallIDs = value(.toolCallIDs)
        for key in PriceList.additionalKeys {
            let price: Double? = value(key)
            additionalPrices[key] = price
        }
        unreadableFields = unreadable
    }

    private static func kind(of type: any Decodable.Type) -> String {
        if type == Int.self { return "a whole number" }
        if type == Double.self { return "a number" }
        if type == [String: HeaderSetting].self { return "a mapping from names to text, {file: PATH} or {env: NAME}" }
        return type == Bool.self ? "true or false" : "text"
    }
}
