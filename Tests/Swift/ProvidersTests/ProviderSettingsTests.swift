import Egress
import FoundationEssentials
import Testing

@testable import Providers

@Suite("Provider settings")
struct ProviderSettingsTests {
    private func problems(_ list: [ProviderSettings], secret: (SecretReference) -> Secret? = { _ in Secret("k") })
        -> [String]
    {
        do {
            _ = try ProviderSettings.validated(list, secret: secret)
            return []
        } catch {
            return error.problems.map(\.field)
        }
    }

    private var valid: ProviderSettings {
        ProviderSettings(
            id: "groq", tier: 1, dialect: "openai", baseURL: "https://api.groq.com/openai/v1",
            model: "openai/gpt-oss-120b")
    }

    private func with(_ change: (inout ProviderSettings) -> Void) -> ProviderSettings {
        var settings = valid
        change(&settings)
        return settings
    }

    @Test("a file's provider is read whole")
    func decoding() throws {
        let json = """
            {"id":"groq","tier":2,"dialect":"openai","base_url":"https://api.groq.com/openai/v1/","model":"m","api_key_env":"GROQ_KEY",
            "input_usd_per_million_tokens":0.35,"output_usd_per_million_tokens":0.75,"connect_timeout_seconds":1,"first_byte_timeout_seconds":2.5,
            "idle_timeout_seconds":3,"total_timeout_seconds":40,"max_output_tokens":512,"output_limit_field":"max_completion_tokens",
            "ca_file":"/etc/ca.pem","embedding_model":"e","requests_per_minute":30,"tokens_per_minute":6000,"concurrent_requests":2,
            "context_tokens":131072,"deprecated_after":"2026-07-24","sampling":false,"seed_field":"random_seed","stream_usage":false,
            "required_tool_choice":"any","json_schema":false,"replay_reasoning":true,"tool_call_ids":"nine_characters"}
            """
        let settings = try JSONDecoder().decode(ProviderSettings.self, from: Data(json.utf8))
        let provider = try #require(
            try ProviderSettings.validated([settings]) { $0 == .environment("GROQ_KEY") ? Secret("gsk") : nil }.first)
        #expect(provider.id == ProviderID("groq") && provider.tier.number == 2 && provider.dialect == .openAIChat)
        #expect(provider.urls.chat.text == "https://api.groq.com/openai/v1/chat/completions")
        #expect(provider.endpoint.description == "https://api.groq.com")
        #expect(provider.keys.map { $0.secret.reveal() } == ["gsk"] && !"\(provider)".contains("gsk"))
        #expect(
            provider.price
                == ProviderPrice(inputPerMillionTokens: MicroUSD(350_000), outputPerMillionTokens: MicroUSD(750_000)))
        #expect(
            provider.deadlines
                == EgressDeadlines(
                    connect: .seconds(1), firstByte: .milliseconds(2_500), idle: .seconds(3), total: .seconds(40)))
        #expect(provider.maximumOutputTokens == 512 && provider.quirks.outputLimitField == .maxCompletionTokens)
        #expect(provider.trust == .authorities(file: "/etc/ca.pem"))
        #expect(provider.embeddingModel == "e" && provider.contextTokens == 131_072)
        #expect(
            provider.limits
                == ProviderRateLimits(requestsPerMinute: 30, tokensPerMinute: 6_000, concurrentRequests: 2))
        #expect(provider.deprecatedAfter == Date(timeIntervalSince1970: 1_784_851_200))
        let quirks = provider.quirks
        #expect(!quirks.takesSampling && quirks.seedField == .randomSeed && !quirks.asksForStreamUsage)
        #expect(quirks.requiredToolChoice == .any && !quirks.takesJSONSchema && quirks.replaysReasoning)
        #expect(quirks.toolCallIDs == .nineCharacters)
    }

    @Test("what is not said has its default")
    func defaults() throws {
        let provider = try ProviderSettings.validated([valid]) { _ in nil }[0]
        #expect(provider.keys.isEmpty && !provider.price.isKnown && provider.price.inputPerMillionTokens == .zero)
        #expect(provider.deadlines == EgressDeadlines(total: ProviderLimits().longestTimeout))
        #expect(provider.wholeAnswerTime == provider.deadlines.total, "its first byte comes with its last")
        #expect(provider.maximumOutputTokens == nil && provider.trust == .system)
    }

    @Test("every mistake in every provider is listed at once, with its field")
    func everything() throws {
        let json =
            #"{"id":"A B","tier":0,"dialect":"x","base_url":"ftp://h","model":"","api_key_env":"NONE","modle":"y"}"#
        let bad = try JSONDecoder().decode(ProviderSettings.self, from: Data(json.utf8))
        #expect(
            problems([valid, bad, ProviderSettings()], secret: { _ in nil }) == [
                "providers[1].modle", "providers[1].id", "providers[1].tier", "providers[1].dialect",
                "providers[1].model", "providers[1].base_url", "providers[1].api_key_env", "providers[2].id",
                "providers[2].tier",
                "providers[2].dialect",
                "providers[2].model", "providers[2].base_url",
            ])
    }

    @Test("each rule refuses its mistake and nothing else")
    func rules() {
        let table: [(String, (inout ProviderSettings) -> Void)] = [
            ("id", { $0.id = "" }), ("id", { $0.id = String(repeating: "a", count: 65) }),
            ("id", { $0.id = "builtin" }),
            ("id", { $0.id = "Ä" }), ("tier", { $0.tier = 7 }), ("tier", { $0.tier = nil }),
            ("dialect", { $0.dialect = "OpenAI" }),
            ("base_url", { $0.baseURL = "https://u:p@h/" }), ("base_url", { $0.baseURL = "https://h/v1?key=1" }),
            ("base_url", { $0.baseURL = "api.groq.com" }), ("model", { $0.model = "a b" }),
            ("model", { $0.model = String(repeating: "a", count: 257) }),
            (
                "api_key_file",
                {
                    $0.apiKeyEnv = ["A"]
                    $0.apiKeyFile = ["/b"]
                }
            ),
            ("input_usd_per_million_tokens", { $0.inputUSDPerMillionTokens = 1 }),
            (
                "output_usd_per_million_tokens",
                {
                    $0.inputUSDPerMillionTokens = 1
                    $0.outputUSDPerMillionTokens = -1
                }
            ),
            (
                "input_usd_per_million_tokens",
                {
                    $0.inputUSDPerMillionTokens = .nan
                    $0.outputUSDPerMillionTokens = 1
                }
            ),
            ("connect_timeout_seconds", { $0.connectTimeoutSeconds = 0 }),
            ("idle_timeout_seconds", { $0.idleTimeoutSeconds = 601 }),
            ("first_byte_timeout_seconds", { $0.firstByteTimeoutSeconds = .infinity }),
            ("total_timeout_seconds", { $0.totalTimeoutSeconds = 1 }),
            ("max_output_tokens", { $0.maxOutputTokens = 0 }),
            ("max_output_tokens", { $0.maxOutputTokens = 1_000_001 }),
            ("context_tokens", { $0.contextTokens = 0 }),
            ("requests_per_minute", { $0.requestsPerMinute = 0 }),
            ("tokens_per_minute", { $0.tokensPerMinute = 1_000_000_001 }),
            ("concurrent_requests", { $0.concurrentRequests = -1 }),
            ("deprecated_after", { $0.deprecatedAfter = "soon" }),
            ("deprecated_after", { $0.deprecatedAfter = "2026-13-01" }),
            ("embedding_model", { $0.embeddingModel = "" }),
            (
                "embedding_model",
                {
                    $0.dialect = "anthropic"
                    $0.embeddingModel = "e"
                }
            ),
            ("seed_field", { $0.seedField = "sead" }), ("required_tool_choice", { $0.requiredToolChoice = "all" }),
            ("tool_call_ids", { $0.toolCallIDs = "short" }),
            (
                "json_schema",
                {
                    $0.dialect = "gemini"
                    $0.jsonSchema = true
                }
            ),
            ("output_limit_field", { $0.outputLimitField = "limit" }),
            (
                "output_limit_field",
                {
                    $0.dialect = "ollama"
                    $0.outputLimitField = "max_tokens"
                }
            ),
            ("ca_file", { $0.caFile = "ca.pem" }),
            (
                "ca_file",
                {
                    $0.caFile = "/ca.pem"
                    $0.baseURL = "http://h/"
                }
            ),
        ]
        for (field, change) in table {
            #expect(problems([with(change)]) == ["providers[0].\(field)"], "\(field)")
        }
        #expect(problems([valid]).isEmpty)
    }

    @Test("a key that is missing, empty or unfit for a header is refused without being shown")
    func keys() throws {
        for key in [nil, "", "a b", "a\nb", "ä"] {
            do {
                _ = try ProviderSettings.validated([with { $0.apiKeyFile = ["/key"] }]) { _ in key.map(Secret.init) }
                Issue.record("taken")
            } catch {
                #expect(error.problems.map(\.field) == ["providers[0].api_key_file"])
                if let key, !key.isEmpty { #expect(!error.description.contains(key)) }
            }
        }
    }

    @Test("a provider may have several keys, as many as the limit says and each once")
    func severalKeys() throws {
        let json =
            #"{"id":"groq","tier":2,"dialect":"openai","base_url":"https://a/","model":"m","api_key_env":["A","B"]}"#
        let settings = try JSONDecoder().decode(ProviderSettings.self, from: Data(json.utf8))
        let provider = try ProviderSettings.validated([settings]) { Secret("\($0)") }[0]
        #expect(provider.keys.map { $0.secret.reveal() } == [#"environment("A")"#, #"environment("B")"#])
        #expect(problems([settings]) == ["providers[0].api_key_env"], "the same key twice")
        let limit = ProviderLimits().keysPerProvider
        let names = (0...limit).map { "K\($0)" }
        #expect(problems([with { $0.apiKeyEnv = Array(names.dropLast()) }], secret: { Secret("\($0)") }).isEmpty)
        #expect(problems([with { $0.apiKeyEnv = names }], secret: { Secret("\($0)") }) == ["providers[0].api_key_env"])
    }

    @Test("a key's fingerprint is the same everywhere, and another for each provider, address and key")
    func fingerprints() {
        func fingerprint(_ key: String, _ provider: String, at address: String = "https://a.test/v1") -> UInt64 {
            ProviderKey(Secret(key), of: ProviderID(provider), at: address).fingerprint
        }
        #expect(fingerprint("sk-123", "openai") == 0x635F5F21BA73E2DA)
        #expect(Set([("a", "p"), ("b", "p"), ("a", "q"), ("", "pa")].map { fingerprint($0.0, $0.1) }).count == 4)
        #expect(fingerprint("sk-123", "openai") != fingerprint("sk-123", "openai", at: "https://b.test/v1"))
    }

    @Test("names are unique, and there are at most as many providers as the limit says")
    func several() {
        let limit = ProviderLimits().providers
        let many = (0...limit).map { number in with { $0.id = "p\(number)" } }
        #expect(problems(Array(many.dropLast())).isEmpty)
        #expect(problems(many) == ["providers"])
        #expect(problems([valid, valid]) == ["providers[1].id"])
    }

    @Test("cost is exact, and never overflows")
    func cost() {
        let price = ProviderPrice(inputPerMillionTokens: MicroUSD(350_000), outputPerMillionTokens: MicroUSD(750_000))
        #expect(price.cost(of: TokenUsage(input: 1_000_000, output: 1_000_000)) == MicroUSD(1_100_000))
        #expect(price.cost(of: TokenUsage(input: 1, output: 0)).digits == "0.00000035")
        #expect(price.cost(of: TokenUsage(input: 1, output: 1)) == MicroUSD(1, remainder: 100_000))
        #expect(price.cost(of: TokenUsage(input: 0, output: 2)).amount == 2, "1.5 is rounded up")
        #expect(price.cost(of: TokenUsage(input: .max, output: .max)).amount > 0)
        #expect(MicroUSD(.max) + MicroUSD(1) == MicroUSD(.max))
        #expect(
            TokenUsage(input: .max, output: 1) + TokenUsage(input: 1, output: 1) == TokenUsage(input: .max, output: 2))
    }
}
