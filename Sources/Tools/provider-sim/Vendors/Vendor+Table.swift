// Where the reference is silent about a quirk that is met in the wild, one vendor has it, so that a router meets each.

extension Vendor {
    static let table: [String: Vendor] = [
        "cerebras": Vendor(
            error: .flat, usage: .lastChunk, reasoning: "reasoning", hasEmbeddings: false,
            headers: "x-ratelimit-limit-requests-day: 14400\r\nx-ratelimit-remaining-requests-day: 14399\r\n"),
        "nvidia": Vendor(error: .problem),
        "groq": Vendor(
            codes: [
                .capacity: ErrorCode("capacity_exceeded", "capacity_exceeded", "Flex tier capacity exceeded."),
                .concurrency: ErrorCode("requests", "rate_limit_exceeded", "Too many concurrent requests."),
            ], usage: .groq, reasoning: "reasoning",
            headers: limits + "x-ratelimit-reset-requests: 2m59.56s\r\nx-ratelimit-reset-tokens: 7.66s\r\n"),
        "deepseek": Vendor(
            codes: [.quota: ErrorCode("unknown_error", "invalid_request_error", "Insufficient Balance")],
            usage: .lastChunk, reasoning: "reasoning_content", streamPreamble: ": keep-alive\n\n",
            bodyPreamble: "\n\n\n"),
        "codestral": mistral, "mistral": mistral,
        "glm": Vendor(error: .glm, codes: glmCodes, usage: .lastChunk, reasoning: "reasoning_content"),
        "gemini": gemini,
        "grok": Vendor(
            error: .grok,
            codes: [
                .rate: ErrorCode("Some resource has been exhausted", "", "Too many requests for this team."),
                .quota: ErrorCode("The caller does not have permission", "", "Your team has used all its credits."),
            ], usage: .lastButOne, reasoning: "reasoning_content", headers: limits),
        "cohere": cohere,
        "kimi": Vendor(error: .kimi, codes: kimiCodes, usage: .choice, reasoning: "reasoning_content"),
        "qwen": Vendor(error: .qwen, codes: qwenCodes, reasoning: "reasoning_content"),
        "gpt-oss": Vendor(
            error: .openRouter, usage: .ownChunk, reasoning: "reasoning",
            streamPreamble: ": OPENROUTER PROCESSING\n\n"),
        "chutes": Vendor(error: .detail, lineEnd: "\r\n"),
        "openai": Vendor(headers: limits),
        "anthropic": anthropic,
        "ollama": ollama,
    ]

    private static let limits =
        "x-ratelimit-limit-requests: 1000\r\nx-ratelimit-remaining-requests: 999\r\n"
        + "x-ratelimit-limit-tokens: 100000\r\nx-ratelimit-remaining-tokens: 99000\r\n"

    private static let mistral = Vendor(
        error: .mistral,
        codes: [
            .rate: ErrorCode("rate_limited", "1300", "Rate limit exceeded"),
            .capacity: ErrorCode(
                "service_tier_capacity_exceeded", "3505", "Service tier capacity exceeded for this model."),
            .context: ErrorCode(
                "invalid_request_error", "3051", "Prompt is too large for model with 32768 maximum context length"),
        ], usage: .lastChunk, headers: limits)

    static let gemini = Vendor(
        error: .gemini,
        codes: [
            .rate: ErrorCode("RESOURCE_EXHAUSTED", "", "You exceeded your current rate limit. Please retry later."),
            .quota: ErrorCode("RESOURCE_EXHAUSTED", "", "Your prepayment credits are depleted. Check your billing."),
            .concurrency: ErrorCode("RESOURCE_EXHAUSTED", "", "Too many concurrent requests."),
            .capacity: ErrorCode("UNAVAILABLE", "", "The model is overloaded. Please try again later."),
            .context: ErrorCode(
                "INVALID_ARGUMENT", "",
                "The input token count exceeds the maximum number of tokens allowed (1048576)."),
            .policy: ErrorCode("INVALID_ARGUMENT", "", "The prompt was blocked by safety settings."),
            .key: ErrorCode("UNAUTHENTICATED", "", "API key not valid. Please pass a valid API key."),
            .request: ErrorCode("INVALID_ARGUMENT", "", "Request contains an invalid argument."),
            .path: ErrorCode("NOT_FOUND", "", "The model is not found for this API version."),
            .size: ErrorCode("INVALID_ARGUMENT", "", "Request payload size exceeds the limit."),
            .server: ErrorCode("INTERNAL", "", "An internal error has occurred. Please retry."),
        ], lineEnd: "\r\n")

    static let cohere = Vendor(
        error: .cohere,
        codes: [
            .key: ErrorCode("", "", "invalid api token"),
            .quota: ErrorCode("", "", "You have reached your billing limit. Please add a payment method."),
            .context: ErrorCode("", "", "too many tokens: size limit exceeded by 12 tokens."),
        ], headers: "x-endpoint-monthly-call-limit: 1000\r\n")

    static let anthropic = Vendor(
        error: .anthropic,
        codes: [
            .rate: ErrorCode("rate_limit_error", "", "This request would exceed your organization's rate limit."),
            .quota: ErrorCode("billing_error", "", "Your credit balance is too low."),
            .concurrency: ErrorCode(
                "rate_limit_error", "", "Number of concurrent connections has exceeded your limit."),
            .capacity: ErrorCode("overloaded_error", "", "Overloaded"),
            .context: ErrorCode(
                "invalid_request_error", "", "prompt is too long: 200001 tokens > 200000 maximum"),
            .policy: ErrorCode("invalid_request_error", "", "Output blocked by content filtering policy"),
            .key: ErrorCode("authentication_error", "", "invalid x-api-key"),
            .path: ErrorCode("not_found_error", "", "Not found"),
            .size: ErrorCode("request_too_large", "", "Request exceeds the maximum size"),
            .server: ErrorCode("api_error", "", "Internal server error"),
        ], hasEmbeddings: false,
        headers: "anthropic-ratelimit-requests-limit: 1000\r\nanthropic-ratelimit-requests-remaining: 999\r\n")

    static let ollama = Vendor(
        error: .ollama, codes: [.path: ErrorCode("", "", "model not found, try pulling it first")], needsKey: false)
}

// MARK: codes

extension Vendor {
    private static let glmCodes: [Meaning: ErrorCode] = [
        .rate: ErrorCode("", "1303", "High frequency usage of this API, please reduce frequency"),
        .quota: ErrorCode("", "1113", "Your account is in arrears, please recharge"),
        .concurrency: ErrorCode("", "1302", "High concurrency usage of this API, please reduce concurrency"),
        .capacity: ErrorCode("", "1305", "The service may be temporarily overloaded, please try again later"),
        .context: ErrorCode("", "1261", "Prompt exceeds max length"),
        .policy: ErrorCode("", "1301", "System detected potentially unsafe or sensitive content"),
        .key: ErrorCode("", "1001", "Authentication parameter not received in Header"),
        .request: ErrorCode("", "1214", "Invalid parameter"),
        .server: ErrorCode("", "500", "Internal error"),
    ]

    private static let kimiCodes: [Meaning: ErrorCode] = [
        .rate: ErrorCode("rate_limit_reached_error", "", "Your account reached max request per minute."),
        .quota: ErrorCode("exceeded_current_quota_error", "", "Your account is suspended, please check your plan."),
        .concurrency: ErrorCode("rate_limit_reached_error", "", "Your account reached max concurrency: 1."),
        .capacity: ErrorCode("engine_overloaded_error", "", "The engine is currently overloaded."),
        .context: ErrorCode("invalid_request_error", "", "Your request exceeded model token limit: 262144"),
        .policy: ErrorCode("content_filter", "", "The request was rejected because it was considered high risk"),
        .key: ErrorCode("invalid_authentication_error", "", "Invalid Authentication"),
    ]

    private static let qwenCodes: [Meaning: ErrorCode] = [
        .rate: ErrorCode("limit_requests", "limit_requests", "Requests rate limit exceeded, please try again later."),
        .quota: ErrorCode("insufficient_quota", "insufficient_quota", "Allocated quota exceeded."),
        .concurrency: ErrorCode("limit_burst_rate", "limit_burst_rate", "Request rate increased too quickly."),
        .policy: ErrorCode(
            "data_inspection_failed", "data_inspection_failed", "Input data may contain inappropriate content."),
    ]
}
