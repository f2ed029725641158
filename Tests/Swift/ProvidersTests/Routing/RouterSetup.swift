import Egress
import LoopbackServer

@testable import Providers

let account = SpendingAccount(principal: "tester")
let question = ChatRequest([ChatMessage(.user, "hello?")])

/// A router over these providers, for the time of `body`.
func withRouter<Value: Sendable>(
    _ list: [ProviderSettings], _ settings: RouterSettings = RouterSettings(),
    hooks: ProviderRouter.Hooks = .init(), egress: EgressLimits = EgressLimits(),
    _ body: (ProviderRouter) async throws -> Value
) async throws -> Value {
    let providers = try ProviderSettings.validated(list) { reference in
        switch reference {
        case .environment(let name), .file(let name): Secret("key-of-\(name)")
        }
    }
    var policy = EgressPolicy()
    policy.operatorEndpoints = Set(providers.map(\.endpoint))
    let client = EgressClient(
        configuration: EgressConfiguration(limits: egress), policy: policy, logger: quietLogger)
    let router = ProviderRouter(
        providers, settings: settings, run: NodeRun(node: 1, boot: 1), client: client, hooks: hooks, logger: quietLogger
    )
    let result: Result<Value, any Error>
    do { result = .success(try await body(router)) } catch { result = .failure(error) }
    await client.shutdown()
    return try result.get()
}

/// US dollars for a million tokens.
func price(_ input: Double, _ output: Double) -> (inout ProviderSettings) -> Void {
    {
        $0.inputUSDPerMillionTokens = input
        $0.outputUSDPerMillionTokens = output
    }
}

func answering(_ status: Int = 200, _ body: String = openAIAnswer, headers: [String] = []) throws
    -> LoopbackServer
{
    try LoopbackServer { connection, _ in
        try connection.respond(status, headers: headers, body)
        return .keep
    }
}
