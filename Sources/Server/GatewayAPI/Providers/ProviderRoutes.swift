package import APICore
import Access
import HTTPTypes
package import Providers

/// Shows and controls the AI providers.
package struct ProviderRoutes: RouteGroup, RequestHandler {
    package let context: APIContext
    let router: ProviderRouter
    let catalogue: [CatalogueProvider]

    package init(_ context: APIContext, router: ProviderRouter, catalogue: [CatalogueProvider]) {
        self.context = context
        self.router = router
        self.catalogue = catalogue
    }

    package var schemas: [NamedSchema] { Schemas.providers }

    package var routes: [Route] {
        let path = "/api/v1/agents/ai-providers"
        let list = Route(
            method: .get, path: path, access: .needs(.readProviders), operation: "list_providers",
            summary: "List providers in routing order, with circuit breakers, keys and statistics.",
            query: PageRequest.parameters + [.consistency], headers: ["X-Amas-Index"],
            responses: [.init(200, "One page of results.", schema: "ProviderList")], handler: listProviders)
        return [list]
            + ProviderAction.allCases.map { action in
                Route(
                    method: .post, path: "\(path)/{provider_id}/\(action.rawValue)", access: .needs(.changeProviders),
                    operation: action.operation, summary: action.summary, headers: ["Idempotency-Key"],
                    body: .json(schema: "Reason", isOptional: true),
                    responses: [.init(200, "The provider's current state.", schema: "Provider")],
                    handler: { call throws(Problem) in try await change(action, call) })
            }
    }
}

extension ProviderRoutes.ProviderAction {
    fileprivate var operation: String {
        switch self {
        case .enable: "enable_provider"
        case .disable: "disable_provider"
        case .openBreaker: "open_breaker"
        case .closeBreaker: "close_breaker"
        case .resetBreaker: "reset_breaker"
        }
    }

    fileprivate var summary: String {
        switch self {
        case .enable: "Enable a disabled provider."
        case .disable: "Disable the provider, regardless of its circuit breaker."
        case .openBreaker: "Open the provider's circuit breaker. It closes after successful probes."
        case .closeBreaker: "Close the provider's circuit breaker. Calls resume at once."
        case .resetBreaker: "Close the circuit breaker and clear the error state of the keys."
        }
    }
}
