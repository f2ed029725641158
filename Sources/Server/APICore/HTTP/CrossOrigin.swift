import Access
import HTTPTypes

/// Which web pages of other origins may call (CORS), and what OPTIONS answers. Nobody by default.
///
/// A page of any origin may use a conversation token, because a browser never sends one by itself.
package struct CrossOrigin: Sendable {
    /// Exact origins, such as `https://ops.example.org`.
    package let allowed: [String]
    private let requestHeaders: String
    private let responseHeaders: String

    private static let commonRequestHeaders = [
        "Authorization", "Content-Type", "X-Request-Id", "traceparent", "tracestate",
    ]
    private static let tokenRequestHeaders =
        "Authorization, Content-Type, Idempotency-Key, Last-Event-ID, Prefer, User-Agent, X-Request-Id, traceparent, tracestate"
    private static let commonResponseHeaders = [
        "Allow", "Deprecation", "ETag", "Idempotency-Replayed", "Link", "Location", "Preference-Applied", "RateLimit",
        "RateLimit-Policy", "Retry-After", "Sunset", "WWW-Authenticate", "X-Amas-Cache", "X-Amas-Index", "X-Request-Id",
    ]

    /// - Parameter groups: the pages may send and read the headers that these declare.
    init(allowed: [String], groups: [any RouteGroup] = []) {
        func list(_ names: [String]) -> String { Set(names).sorted().joined(separator: ", ") }
        self.allowed = allowed
        requestHeaders = list(Self.commonRequestHeaders + groups.flatMap { $0.routes }.flatMap(\.headers))
        responseHeaders = list(Self.commonResponseHeaders + groups.flatMap { $0.exposedHeaders })
    }

    /// OPTIONS, or a method that the path does not have.
    func otherMethod(_ call: Call, allowed methods: [HTTPRequest.Method], takesTokens: Bool) throws(Problem) -> Answer {
        let list = methods.map(\.rawValue).joined(separator: ", ")
        guard call.head.method == .options else {
            var problem = Problem(.methodNotAllowed, "allowed methods: \(list)")
            problem.headers[.allow] = list
            throw problem
        }
        var answer = Answer(status: 204)
        answer.headers[.allow] = list
        if isAllowed(call.header(.origin)) {
            answer.headers[.accessControlAllowMethods] = list
            answer.headers[.accessControlAllowHeaders] = takesTokens ? "\(requestHeaders), User-Agent" : requestHeaders
            answer.headers[.accessControlMaxAge] = "600"
        } else if takesTokens {
            answer.headers[.accessControlAllowOrigin] = "*"
            answer.headers[.accessControlAllowHeaders] = Self.tokenRequestHeaders
            answer.headers[.accessControlMaxAge] = "600"
        }
        return answer
    }

    package func allow(_ call: Call, _ answer: inout Answer) {
        if call.header(.origin) != nil, ConversationToken(authorization: call.header(.authorization)) != nil {
            answer.headers[.accessControlAllowOrigin] = "*"
            answer.headers[.accessControlExposeHeaders] = responseHeaders
        }
        guard !allowed.isEmpty else { return }
        answer.headers[.vary] = answer.headers[.vary].map { "\($0), Origin" } ?? "Origin"
        guard let origin = call.header(.origin), isAllowed(origin) else { return }
        answer.headers[.accessControlAllowOrigin] = origin
        answer.headers[.accessControlExposeHeaders] = responseHeaders
    }

    private func isAllowed(_ origin: String?) -> Bool { origin.map(allowed.contains) ?? false }

    /// Whether a browser's page of that origin may open a WebSocket here: the same host, or one of the list.
    package func mayConnect(origin: String?, host: String?) -> Bool {
        guard let origin else { return true }
        if allowed.contains(origin) { return true }
        return host != nil && origin.split(separator: "://", maxSplits: 1).last.map(String.init) == host
    }
}
