import JSON
import LoopbackClient
import LoopbackServer
import Providers
import Testing


@Suite("Models by name, and what is said when none answers")
struct ModelTests {
    private func answering() throws -> LoopbackServer {
        try LoopbackServer { connection, _ in
            try connection.respond(200, ProviderSays.hello)
            return .keep
        }
    }

    @Test("a request names any provider, a strategy, one provider or one model; all these names are listed")
    func names() async throws {
        let server = try answering()
        defer { server.stop() }
        let router = ProviderRouter.testing([try testProvider("a", at: server), try testProvider("b", at: server)])
        try await TestNode.run(router: router) { node async throws in
            let list = try await node.get("/v1/models")
            let names = (list.json["data"]?.array ?? []).compactMap { $0["id"]?.stringValue }
            #expect(
                names == [
                    "auto", "amas/quality_first", "amas/speed_first", "amas/cost_optimized", "amas/balanced",
                    "a/vendor/model-of-a", "b/vendor/model-of-b",
                ])
            for name in names + ["amas/auto", "balanced", "b", "vendor/model-of-b"] {
                let reply = try await node.chat(#""model":"\#(name)""#)
                #expect(reply.status == 200, "\(name)")
                let provider = name == "b" || name.hasSuffix("-b") ? "b" : "a"
                #expect(reply.headers["x-amas-provider"] == provider, "\(name)")
            }
            for path in ["b/vendor/model-of-b", "vendor%2Fmodel-of-b", "b"] {
                #expect(try await node.get("/v1/models/\(path)").json["owned_by"]?.stringValue == "b")
            }
            #expect(try await node.get("/v1/models/amas/balanced").json["owned_by"]?.stringValue == "amas")
            #expect(try await node.get("/v1/models/c/d").problem == "model_not_found")
            let unknown = try await node.chat(#""model":"gpt-1""#)
            #expect(unknown.status == 404 && unknown.json["error"]?["code"]?.stringValue == "model_not_found")
            #expect(unknown.json["error"]?["message"]?.stringValue?.contains("vendor/model-of-a") == true)
        }
    }

    @Test("with no provider the answer says what to do")
    func nothingConfigured() async throws {
        try await TestNode.run { node async throws in
            let reply = try await node.chat()
            #expect(reply.status == 503 && reply.headers["retry-after"] == "5")
            #expect(reply.json["error"]?["code"]?.stringValue == "no_provider_available")
            #expect(reply.json["error"]?["message"]?.stringValue?.contains("configured") == true)
            #expect(try await node.get("/v1/models").json["data"]?.array?.isEmpty == true)
        }
    }

    @Test(
        "what the providers refuse is told as clients of OpenAI know it",
        arguments: [
            (400, "context_length_exceeded", "context_length_exceeded", 400),
            (401, "invalid_api_key", "providers_failed", 502),
        ])
    func failures(status: Int, vendorCode: String, code: String, told: Int) async throws {
        let server = try LoopbackServer { connection, _ in
            try connection.respond(status, #"{"error":{"message":"no","code":"\#(vendorCode)"}}"#)
            return .keep
        }
        defer { server.stop() }
        try await TestNode.run(router: .testing([testProvider("a", at: server)])) { node async throws in
            let reply = try await node.chat("", ["X-Amas-Timeout": "2"])
            #expect(reply.status == told && reply.json["error"]?["code"]?.stringValue == code)
            #expect(reply.json["detail"]?.stringValue?.contains("a: ") == true)
        }
    }

    @Test("who has spent the day's money is told so")
    func spending() async throws {
        let server = try answering()
        defer { server.stop() }
        var settings = RouterSettings()
        settings.dailyLimitPerPrincipal = MicroUSD(110_000)
        let router = ProviderRouter.testing([try testProvider("a", at: server)], settings: settings)
        try await TestNode.run(router: router) { node async throws in
            #expect(try await node.chat().status == 200)
            let reply = try await node.chat()
            #expect(reply.status == 429 && reply.json["error"]?["code"]?.stringValue == "insufficient_quota")
        }
    }

    @Test("who finds all providers limited hears when the first one may be asked again")
    func retryAfter() async throws {
        let server = try LoopbackServer { connection, _ in
            try connection.respond(429, headers: ["Retry-After: 300"], "slow down")
            return .keep
        }
        defer { server.stop() }
        try await TestNode.run(router: .testing([testProvider("a", at: server)])) { node async throws in
            for _ in 0..<2 {
                let wait = try await node.chat().headers["retry-after"].flatMap { Int($0) }
                #expect((200...300).contains(wait ?? 0))
            }
        }
    }

    @Test("headers ask for a kept answer, a highest price and a time, within their limits")
    func headers() async throws {
        let server = try answering()
        defer { server.stop() }
        try await TestNode.run(router: .testing([testProvider("a", at: server)])) { node async throws in
            #expect(try await node.chat("", ["X-Amas-Cache": "max-age=86400"]).headers["x-amas-attempts"] == "1")
            #expect(try await node.chat("", ["X-Amas-Cache": "max-age=86400"]).headers["x-amas-attempts"] == "0")
            let dear = try await node.chat("", ["X-Amas-Budget-USD": "0.000001"])
            #expect(dear.status == 400 && dear.headers["retry-after"] == nil, "to try again does not help")
            #expect(try await node.chat("", ["X-Amas-Timeout": "600"]).status == 200)
            for (name, value) in [
                ("X-Amas-Cache", "max-age=86401"), ("X-Amas-Cache", "60"), ("X-Amas-Budget-USD", "0"),
                ("X-Amas-Timeout", "601"), ("X-Amas-Timeout", "0"),
            ] {
                let reply = try await node.chat("", [name: value])
                #expect(reply.status == 400 && reply.fields == [name], "\(name): \(value)")
            }
        }
    }

    @Test("vectors come as numbers, or as the bytes that OpenAI's client asks for")
    func embeddings() async throws {
        let server = try LoopbackServer { connection, _ in
            try connection.respond(
                200,
                #"{"model":"e","data":[{"index":0,"embedding":[0.5,-1]},{"index":1,"embedding":[1,2]}],"usage":{"prompt_tokens":3}}"#
            )
            return .keep
        }
        defer { server.stop() }
        let provider = try testProvider("a", at: server) { $0.embeddingModel = "e" }
        try await TestNode.run(router: .testing([provider])) { node async throws in
            let numbers = try await node.post("/v1/embeddings", #"{"input":["x","y"],"model":"e"}"#)
            #expect(numbers.text.contains(#""embedding":[0.5,-1.0]"#))
            #expect(numbers.json["usage"]?["prompt_tokens"]?.integer == 3)
            let bytes = try await node.post("/v1/embeddings", #"{"input":["x","y"],"encoding_format":"base64"}"#)
            #expect(bytes.json["data"]?.array?.first?["embedding"]?.stringValue == "AAAAPwAAgL8=")
            let wrong = try await node.post("/v1/embeddings", #"{"input":"x","model":"vendor/model-of-a"}"#)
            #expect(wrong.status == 404)
            #expect(try await node.post("/v1/embeddings", #"{"input":[[1,2]]}"#).fields == ["input"])
        }
    }

    @Test("when the maker of vectors fails, another one takes over that has the same model, and never one with another")
    func sameVectors() async throws {
        let broken = try LoopbackServer { connection, _ in
            try connection.respond(500, "broken")
            return .keep
        }
        let well = try LoopbackServer { connection, _ in
            try connection.respond(200, #"{"model":"e","data":[{"index":0,"embedding":[1]}]}"#)
            return .keep
        }
        defer { for server in [broken, well] { server.stop() } }
        let first = try testProvider("a", at: broken) { $0.embeddingModel = "e" }
        let other = try testProvider("b", at: well) { $0.embeddingModel = "other" }
        let same = try testProvider("c", at: well) { $0.embeddingModel = "e" }
        for (providers, status, seconds) in [([first, other, same], 200, "60"), ([first, other], 502, "2")] {
            try await TestNode.run(router: .testing(providers)) { node async throws in
                let reply = try await node.post("/v1/embeddings", #"{"input":"x"}"#, ["X-Amas-Timeout": seconds])
                #expect(reply.status == status)
                if status == 200 { #expect(reply.headers["x-amas-provider"] == "c") }
            }
        }
    }
}
