package import APICore
import APISupport
import Access
import HTTPTypes
import JSON
package import Providers

/// `POST /api/v1/agents/ai-providers/{provider_id}/test`: one real call from the node that receives the request.
package struct ProviderChecks: RouteGroup, RequestHandler {
    /// Below the 70 seconds that the shipped load balancers allow a request with `Prefer`.
    private static let timeout = Duration.seconds(60)

    package let context: APIContext
    let router: ProviderRouter

    package init(_ context: APIContext, router: ProviderRouter) {
        self.context = context
        self.router = router
    }

    package var routes: [Route] { [route] }
    package var schemas: [NamedSchema] { Schemas.providerChecks }

    private var route: Route {
        Route(
            method: .post, path: "/api/v1/agents/ai-providers/{provider_id}/test", access: .needs(.changeProviders),
            traits: .modelCall(limits), operation: "test_provider",
            summary:
                "Make one small call to a provider. It can take a minute: behind a load balancer, send Prefer: wait=60.",
            body: .json(schema: "ProviderCheckRequest", isOptional: false),
            responses: [.init(200, "The result, also if the call failed.", schema: "ProviderCheck")], handler: run)
    }

    private func run(_ call: Call) async throws(Problem) -> Answer {
        guard let provider = router.providers.first(where: { $0.id.text == call.parameters[0] }) else {
            throw Problem(.notFound, "no provider with this ID is configured")
        }
        var fields = try BodyFields(of: call, known: ["check", "model"], limits)
        guard let kind = fields.text("check", 1...32).flatMap(CapabilityCheck.init) else {
            throw .invalid(
                "check", "must be one of \(CapabilityCheck.allCases.map(\.rawValue).joined(separator: ", "))")
        }
        let name = fields.text("model", 1...256)
        try fields.check()
        guard let model = provider.serving(name) else {
            throw Problem(.notFound, "the provider has no model with this name")
        }
        let tested = kind == .embeddings ? provider : model
        let result = await router.check(kind, of: tested, for: try account(of: call), within: Self.timeout)
        return .json { json in
            json.field("check", kind.rawValue)
            json.field("status", result.status.rawValue)
            json.field("detail", result.detail)
            json.field("advice", result.advice)
        }
    }
}

extension Schemas {
    private static let check = word(CapabilityCheck.allCases.map(\.rawValue))

    static let providerChecks: [NamedSchema] = [
        (
            "ProviderCheck",
            record([
                "check": check, "status": word(CheckResult.Status.allCases.map(\.rawValue)), "detail": nullable(string),
                "advice": nullable(string),
            ])
        ),
        (
            "ProviderCheckRequest",
            object(["check": check, "model": text(1...256)], required: ["check"], isClosed: true)
        ),
    ]
}
