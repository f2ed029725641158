import APICore
import Access
import HTTPTypes
import JSON
import Orchestration

extension ClientDialect {
    /// The dialect of OpenAI and Anthropic clients.
    static func modelClients(of cluster: any ClusterService) -> ClientDialect {
        ClientDialect(
            pathPrefix: "/v1/",
            authorization: { call in
                let credential = call.modelCredential
                // A worker may use its lease here before this node has applied the claim.
                if let lease = LeaseToken(authorization: credential) {
                    _ = try? await cluster.read(.session(lease.revision))
                }
                return credential
            }, writeError: { problem, json in problem.openAIError(&json) })
    }
}

extension Call {
    /// Anthropic's SDKs send the key in a header of its own.
    var modelCredential: String? { header(.authorization) ?? header(.apiKey).map { "Bearer \($0)" } }
}

extension RouteTraits {
    /// A call to a provider: it may take `modelSeconds` and costs money, so it ends when its client disconnects.
    static func modelCall(_ limits: APILimits) -> RouteTraits {
        RouteTraits(
            requestClass: .waiting, bodyBytes: limits.promptBytes, rateLimit: .policy(.models), endsWithClient: true,
            isProxied: true)
    }
}

extension Problem {
    /// Writes the error where clients of the OpenAI API look for it.
    func openAIError(_ json: inout JSONWriter) {
        json.field(
            "error",
            object: { json in
                json.field("message", sentence ?? code.title)
                json.field("type", openAIType)
                json.field("code", code.rawValue)
                json.field("param", fields.first?.field)
            })
    }

    private var openAIType: String {
        switch code.status {
        case 401: "authentication_error"
        case 403: "permission_error"
        case 429: code == .rateLimited ? "requests" : "insufficient_quota"
        case 500...: "server_error"
        default: "invalid_request_error"
        }
    }
}

extension HTTPField.Name {
    static let amasBudget = known("X-Amas-Budget-USD")
    static let amasTimeout = known("X-Amas-Timeout")
    static let amasProvider = known("X-Amas-Provider")
    static let amasAttempts = known("X-Amas-Attempts")
    static let amasCost = known("X-Amas-Cost-USD")
    static let amasDropped = known("X-Amas-Dropped-Parameters")
    static let amasRedacted = known("X-Amas-Redacted")
    static let amasCheckpoint = known("X-Amas-Checkpoint")
    static let amasBranch = known("X-Amas-Branch")
    static let amasReplayed = known("X-Amas-Replayed")
    static let apiKey = known("X-Api-Key")
}
