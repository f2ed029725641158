import Egress
import Logging
import LoopbackClient
import LoopbackServer
import Providers


extension ProviderRouter {
    static func testing(
        _ providers: [ProviderConfiguration], settings: RouterSettings = RouterSettings()
    ) -> ProviderRouter {
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        var policy = EgressPolicy()
        policy.operatorEndpoints = Set(providers.map(\.endpoint))
        return ProviderRouter(
            providers, settings: settings, run: NodeRun(node: 1, boot: 1),
            client: EgressClient(policy: policy, logger: logger), logger: logger)
    }
}

/// A provider that answers as the test wants, patient enough that only the test ends its calls.
func testProvider(
    _ id: String, at server: LoopbackServer, change: (inout ProviderSettings) -> Void = { _ in }
) throws -> ProviderConfiguration {
    var settings = ProviderSettings(
        id: id, tier: 1, dialect: Dialect.openAIChat.rawValue, baseURL: server.url("/v1"),
        model: "vendor/model-of-\(id)")
    settings.connectTimeoutSeconds = 300
    settings.firstByteTimeoutSeconds = 300
    settings.idleTimeoutSeconds = 300
    settings.totalTimeoutSeconds = 600
    settings.apiKeyEnv = ["KEY"]
    settings.inputUSDPerMillionTokens = 1_000
    settings.outputUSDPerMillionTokens = 1_000
    change(&settings)
    return try ProviderSettings.validated([settings]) { _ in Secret("sk-123") }[0]
}

enum ProviderSays {
    static let hello = """
        {"model":"exact","choices":[{"message":{"content":"hello"},"finish_reason":"stop"}],\
        "usage":{"prompt_tokens":100,"completion_tokens":10}}
        """

    static let streamHead = "HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nConnection: close\r\n\r\n"

    static func piece(_ text: String) -> String {
        #"data: {"model":"exact","choices":[{"index":0,"delta":{"content":"\#(text)"}}]}"# + "\n\n"
    }

    static let streamEnd = """
        data: {"choices":[{"index":0,"delta":{},"finish_reason":"length"}]}

        data: {"choices":[],"usage":{"prompt_tokens":100,"completion_tokens":10}}

        data: [DONE]


        """
}

extension TestNode {
    /// Asks a model `hi`, with more members of the body if there are any.
    func chat(_ members: String = "", _ headers: [String: String] = [:]) async throws -> HTTPReply {
        try await post("/v1/chat/completions", Self.chatBody(members), headers)
    }

    static func chatBody(_ members: String = "") -> String {
        #"{"messages":[{"role":"user","content":"hi"}]\#(members.isEmpty ? "" : ",")\#(members)}"#
    }
}
