import Cache
import JSON
import LoopbackServer
import Redis
import Telemetry
import TestSupport
import Testing

@testable import Providers

@Suite("The router's response cache", .timeLimit(.minutes(2)))
struct ResponseCacheTests {
    @Test("nodes share a response through Redis, within one cluster, account and model")
    func sharing() async throws {
        let (server, redis) = (try answering(), try await RedisServer())
        defer { server.stop() }
        var patient = RedisClient.Settings()
        (patient.timeout, patient.connectTimeout) = (.seconds(30), .seconds(30))
        let client = try RedisClient(RedisEndpoint(url: redis.url), settings: patient, logger: quietLogger)
        let running = Task { await client.run() }
        defer { running.cancel() }
        try #require(await eventually { client.status.isConnected })

        func isCachedOnNewNode(cluster: String = "one", key: String? = nil, model: String = "m", bytes: Int = 1 << 20)
            async throws -> Bool
        {
            var limits = RouterSettings()
            limits.cacheBytes = bytes
            return try await withRouter([settings("a", at: server) { $0.model = model }], limits) { router in
                let cache = TieredCache(.init(), redis: client, registry: MetricsRegistry(), logger: quietLogger)
                router.shareResponses(through: cache) { cluster }
                var options = RoutingOptions(account: account)
                options.account.keyID = key
                options.cacheLifetime = .seconds(600)
                let response = try await router.complete(question, options)
                #expect(response.value.text == "hello")
                return response.attempts.isEmpty
            }
        }
        #expect(try await !isCachedOnNewNode())
        #expect(try await isCachedOnNewNode())
        #expect(try await !isCachedOnNewNode(cluster: "two"))
        #expect(try await !isCachedOnNewNode(key: "k"))
        #expect(try await !isCachedOnNewNode(model: "other"))
        #expect(try await !isCachedOnNewNode(bytes: 0))
        await redis.kill()
        #expect(try await !isCachedOnNewNode())
    }

    @Test("a response comes back whole, to callers that accept its age")
    func age() async {
        var completion = ChatCompletion(
            text: "a\0\"é", reasoning: "r", toolCalls: [ToolCall(id: "1", name: "f", arguments: "{")], model: "m",
            finish: .other("stop"), usage: TokenUsage(input: 4, output: 3, cachedInput: 2, reasoning: 1))
        completion.refusal = "no"
        completion.original = Array("{}".utf8)
        let response = CachedResponse(
            completion: completion, provider: ProviderID("a"),
            changes: RequestChanges(dropped: ["seed"], isRedacted: true, isForwarded: true),
            created: WallTime(microsecondsSince1970: 0))
        let cache = ResponseCache(capacityBytes: 1 << 20, logger: quietLogger)
        func slot(_ seconds: Int) -> ResponseCache.Slot {
            cache.slot(for: question, RoutingOptions(account: account), providers: [], lifetime: .seconds(seconds))
        }
        slot(600).write(response)
        #expect(await slot(3).read(at: WallTime(microsecondsSince1970: 3_000_000)) == response)
        #expect(await slot(3).read(at: WallTime(microsecondsSince1970: 3_000_001)) == nil)
        // Five fields of the usage only price a call. They are not stored, because a cache hit is free.
        #expect([completion, completion.usage!, response.changes].map(fieldCount) == [8, 11, 4], "store new fields")
    }

    @Test("every field of a request is part of the key")
    func identity() {
        let changes: [(inout ChatRequest) -> Void] = [
            { _ in }, { $0.messages[0].role = .system }, { $0.messages[0].text = "other" },
            { $0.messages[0].parts += [.image(ImageSource(url: "data:image/png;base64,AA")!)] },
            { $0.messages[0].parts += [.image(ImageSource(url: "data:image/png;base64,AA", detail: "low")!)] },
            { $0.messages[0].toolCalls = [ToolCall(id: "", name: "", arguments: "")] },
            { $0.messages[0].toolCallID = "" }, { $0.messages[0].reasoning = "" },
            { $0.tools = [ToolDefinition(name: "f", parameters: ["a": 1, "b": 2])] },
            { $0.tools = [ToolDefinition(name: "f", parameters: ["b": 2, "a": 1])] },
            { $0.tools = [ToolDefinition(name: "f", parameters: ["b": 2, "a": 1], isStrict: false)] },
            { $0.toolChoice = .required }, { $0.toolChoice = .function("required") }, { $0.maximumOutputTokens = 1 },
            { $0.temperature = 1 }, { $0.topP = 1 }, { $0.stop = [""] }, { $0.seed = 1 }, { $0.format = .json },
            { $0.format = .jsonSchema(name: "s", schema: [:]) }, { $0.toolsAreOptional = true },
            { $0.answerTokens = 1 },
            { $0.extras = ExtraParameters(dialect: .openAIChat, members: [.init(name: "n", value: 1)]) },
            { $0.extras = ExtraParameters(dialect: .openAIChat, members: [.init(name: "n", value: 2)]) },
            { $0.reasoningEffort = "low" }, { $0.placeholderOwner = "olga" },
            { $0.storedFileTypes = ["application/pdf"] }, { $0.omitsOlderFiles = true },
            { $0.original = OriginalRequest(.anthropicMessages, body: JSONNode(["future": 1]), source: []) },
            { $0.original = OriginalRequest(.anthropicMessages, body: JSONNode(["future": 2]), source: []) },
            {
                $0.original = OriginalRequest(.anthropicMessages, body: JSONNode(["future": 2]), source: []) { _ in
                    "beta"
                }
            },
        ]
        let keys = changes.map { change in
            var request = question
            change(&request)
            return request.cacheIdentity.written()
        }
        #expect(Set(keys).count == changes.count)
        let values: [Any] = [question, question.messages[0], ToolDefinition(name: "f", parameters: [:])]
        // The router sets `affordableTokens` after it has computed the key, and stores no response that it has cut.
        // It also sets `isMinimal` and `redactedValues` later. Only the journal reads `fileReferences`.
        #expect(values.map(fieldCount) == [20, 6, 4], "add new fields to cacheIdentity")
    }

    private func fieldCount(_ value: Any) -> Int { Mirror(reflecting: value).children.count }
}
