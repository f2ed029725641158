import Egress
import FoundationEssentials
import JSON
import LoopbackServer
import Testing

@testable import Providers

@Suite("Who is at fault for a failed call, and what it costs", .timeLimit(.minutes(2)))
struct RouterFaultTests {
    private let options = RoutingOptions(account: account)

    private func spent(_ router: ProviderRouter) -> MicroUSD? {
        router.spendingReports(accountsPerReport: 10).first?.spending[account.principal]?.cost
    }

    @Test(
        "a missing tool support is learned from the first rejection",
        arguments: [
            (400, "registry.test/library/model-of-a:latest does not support tools"),
            (400, "`tool calling` is not supported with this model"), (500, "tools param requires --jinja flag"),
        ])
    func learnsNoTools(status: Int, message: String) async throws {
        let hadTools = Journal<Bool>()
        let server = try LoopbackServer { connection, request in
            let hasTools = JSONValue.read(request.body)?["tools"] != nil
            hadTools.add(hasTools)
            let rejection = #"{"error":"\#(message)"}"#
            try connection.respond(hasTools ? status : 200, hasTools ? rejection : openAIAnswer)
            return .keep
        }
        defer { server.stop() }
        try await withRouter([settings("a", at: server)]) { router async throws in
            var request = question
            request.tools = [ToolDefinition(name: "t", description: "", parameters: ["type": "object"])]
            request.toolsAreOptional = true
            for _ in 0..<2 { #expect(try await router.complete(request, options).value.text == "hello") }
        }
        #expect(hadTools.events == [true, false, false])
    }

    @Test("a model with a low output limit gets an agent's call without room for reasoning")
    func learnsOutputLimit() async throws {
        let server = try LoopbackServer { connection, request in
            let fits = JSONValue.read(request.body)?["max_tokens"] == 2_000
            try connection.respond(fits ? 200 : 400, fits ? openAIAnswer : #"{"error":"max_tokens is too large"}"#)
            return .keep
        }
        defer { server.stop() }
        var request = question
        request.answerTokens = 2_000
        let answer = try await withRouter([settings("a", at: server)]) { try await $0.complete(request, options) }
        #expect(answer.value.text == "hello")
    }

    @Test("a response past our size limit is bought once, booked, and not held against the provider")
    func tooLarge() async throws {
        let calls = Journal<Bool>()
        let server = try LoopbackServer { connection, _ in
            calls.add(true)
            try? connection.respond(200, String(repeating: " ", count: ProviderLimits().responseBytes + 1))
            return .close
        }
        defer { server.stop() }
        try await withRouter([settings("a", at: server, change: price(1, 1))]) { router in
            await #expect(throws: RoutingError.self) { try await router.complete(question, options) }
            #expect(calls.events.count == 1 && (spent(router) ?? .zero) > .zero)
        }
        #expect(!ProviderFailure.retryable(.tooLarge, "").isFaultOfProvider)
    }

    @Test(
        "errors about a model or a request spare the key and fall back; an exhausted account is the key's fault",
        arguments: [
            (403, #"{"error":{"message":"You are not allowed to sample from this model"}}"#, "unknown_model"),
            (
                401, #"{"error":{"type":"key_model_access_denied","message":"key not allowed to access model"}}"#,
                "unknown_model"
            ),
            (403, #"{"error":{"message":"You do not have permission to access the File abc"}}"#, "account_limit"),
            (
                429, #"{"error":{"message":"Request too large for m on tokens per min (TPM): Limit 30000"}}"#,
                "limited_request"
            ),
            (
                403, #"{"error":{"code":"model_not_found","message":"Project has no access to model"}}"#,
                "unknown_model"
            ),
            (
                413, #"{"error":{"code":"rate_limit_exceeded","message":"Request too large: tokens per minute"}}"#,
                "request_too_large"
            ),
            (
                400,
                #"{"error":{"type":"invalid_request_error","message":"Your credit balance is too low to access the Anthropic API."}}"#,
                "credential_exhausted"
            ),
        ])
    func attribution(status: Int, body: String, outcome: String) async throws {
        let (failing, working) = (try answering(status, body), try answering())
        defer { for server in [failing, working] { server.stop() } }
        let refusedKeys = Journal<ProviderID>()
        let hooks = ProviderRouter.Hooks(notice: { if case .keyRefused(let id, _, _, _) = $0 { refusedKeys.add(id) } })
        let list = [settings("a", at: failing) { $0.apiKeyEnv = ["K"] }, settings("b", at: working, tier: 2)]
        try await withRouter(list, hooks: hooks) { router in
            let answer = try await router.complete(question, options)
            #expect(answer.provider == ProviderID("b") && answer.attempts[0].cost == .zero)
            #expect(answer.attempts[0].outcomeName == outcome)
        }
        #expect(refusedKeys.events.isEmpty == (outcome != "credential_exhausted"))
    }

    @Test("reasoning that uses up the client's own limit ends with length")
    func length() async throws {
        let server = try answering(200, #"{"choices":[{"message":{"content":""},"finish_reason":"length"}]}"#)
        defer { server.stop() }
        try await withRouter([settings("a", at: server)]) { router in
            var request = question
            request.maximumOutputTokens = 5
            let answer = try await router.complete(request, options)
            #expect(answer.value.finish == .length && answer.attempts.count == 1)
        }
    }

    @Test("embeddings are split into the vendor's batches, requested as base64, and returned in order")
    func embeddings() async throws {
        let sizes = Journal<Int>()
        let server = try LoopbackServer { connection, request in
            let body = JSONValue.read(request.body)
            let inputs = body?["encoding_format"] == "base64" ? body?["input"]?.arrayValue ?? [] : []
            sizes.add(inputs.count)
            let data = inputs.enumerated().map { index, input -> JSONValue in
                let bytes = withUnsafeBytes(of: Float(input.stringValue ?? "") ?? -1) { Data($0) }
                return ["index": .whole(index), "embedding": .string(bytes.base64EncodedString())]
            }
            let answer: JSONValue = ["data": .array(data), "usage": ["prompt_tokens": 1_000]]
            try connection.respond(200, text(answer.written()))
            return .keep
        }
        defer { server.stop() }
        let provider = settings("a", at: server) { settings in
            price(10, 10)(&settings)
            (settings.embeddingModel, settings.embeddingBatch, settings.embeddingUSDPerMillionTokens) = ("e", 96, 1)
        }
        try await withRouter([provider]) { router in
            let answer = try await router.embed(EmbeddingRequest((0..<200).map(String.init)), options)
            #expect(answer.value.vectors == (0..<200).map { [Float($0)] })
            #expect(answer.cost == MicroUSD(3_000) && spent(router) == answer.cost)
        }
        #expect(sizes.events == [96, 96, 8])
    }

    @Test("an image goes only to a model that takes it")
    func images() async throws {
        let server = try answering()
        defer { server.stop() }
        let list = [
            settings("text", at: server) { $0.images = false },
            settings("vision", at: server, tier: 2) { $0.images = true },
        ]
        try await withRouter(list) { router in
            var request = question
            request.messages[0].parts.append(.image(try #require(ImageSource(url: "data:image/png;base64,AAAA"))))
            #expect(try await router.complete(request, options).provider == ProviderID("vision"))
            var textOnly = options
            textOnly.providers = [ProviderID("text")]
            #expect(try await router.complete(request, textOnly).changes.dropped == ["content.image"])
        }
        #expect(ImageSource(url: "file:///image.png") == nil)
    }

    @Test("one API key's spending limit does not affect the owner's other keys")
    func keyLimit() async throws {
        let server = try answering()
        defer { server.stop() }
        var limits = RouterSettings()
        limits.dailyLimitsByKey = ["small": MicroUSD(20)]
        try await withRouter([settings("a", at: server, change: price(1, 1))], limits) { router in
            var options = options
            options.account.keyID = "small"
            _ = try await router.complete(question, options)
            await #expect(throws: RoutingError.spendingLimit("the daily spending limit of this API key is 0.00002 USD"))
            {
                try await router.complete(question, options)
            }
            options.account.keyID = "other"
            #expect(try await router.complete(question, options).cost == MicroUSD(110))
        }
    }

    @Test("a cluster that requires prices calls no model without one")
    func requiredPrices() async throws {
        let server = try answering()
        defer { server.stop() }
        var limits = RouterSettings()
        limits.requiresPrices = true
        let providers = [settings("unpriced", at: server), settings("free", at: server, change: price(0, 0))]
        try await withRouter(providers, limits) { router in
            var options = options
            let answer = try await router.complete(question, options)
            #expect(answer.provider == ProviderID("free"))
            options.providers = [ProviderID("unpriced")]
            let reason = "the model is not allowed: router.require_prices allows only models with a configured price"
            await #expect(throws: RoutingError.quota(.model(reason))) { try await router.complete(question, options) }
        }
    }

    @Test("time spent waiting for an open breaker is in the attempts")
    func waiting() {
        var log = AttemptLog()
        log.skip(ProviderID("a"), "m", .breakerOpen, until: nil)
        log.waited(.seconds(2))
        log.waited(.seconds(3))
        #expect(log.attempts.map(\.elapsed) == [.seconds(5)])
    }
}
