package import Access
package import HTTPTypes
import Orchestration
import Raft
package import Telemetry
import TextEncoding

/// A request on its way through a route: checked as far as every request is checked.
package struct Call: Sendable {
    package var head: HTTPRequest
    /// Decoded values of the path template's names.
    package var parameters: [String]
    package var query: QueryItems
    /// Empty unless the route takes a body.
    package var body: [UInt8]
    /// Nil on open routes.
    package var principal: Principal?
    package var origin: Origin
    /// That of the route; empty while there is none.
    package var auditAction = ""
    package var traits = RouteTraits()
    package var requestID: RequestID
    package var trace: TraceContext
    /// The path as sent, without the query.
    package var path: String
    /// That of the route, for figures; `none` while there is no route.
    package var template: String
    /// What is left of the caller's limit; nil where there is none.
    package var rate: RateVerdict?
    /// That of the route.
    var deprecation: Deprecation?
    package var requestClass = RequestClass.immediate
    /// Nil unless the request is sampled.
    package var span: NodeSpan?
    /// Set for a route whose body is a stream.
    package var stream: StreamedBody?
    /// Set if the body has passed through the route's filter.
    package var bodyFilter: (any BodyFilter)?
    /// Set for a submission whose user sends few, while others send many.
    package var isSparedInOverload = false

    /// Whoever calls a route that is not open is somebody.
    package var caller: Principal {
        guard let principal else { preconditionFailure("only open routes are called by nobody") }
        return principal
    }

    /// Whether the client asks for this media type by its name.
    package func accepts(_ type: String) -> Bool {
        (header(.accept) ?? "").split(separator: ",").contains { range in
            range.prefix { $0 != ";" }.trimmed.lowercased() == type
        }
    }

    package func header(_ name: HTTPField.Name) -> String? { head.headerFields.value(of: name) }

    /// A boolean query parameter; false if absent.
    package func flag(_ name: String) throws(Problem) -> Bool {
        switch query[name] {
        case nil, "false": return false
        case "true": return true
        default: throw .badRequest(name, "must be true or false")
        }
    }

    /// The seconds of `Prefer: wait=N` (RFC 7240), cut to the limit; nil without that preference.
    package func wait(limits: APILimits) throws(Problem) -> UInt64? {
        guard let text = preference("wait") else { return nil }
        guard let seconds = UInt64(digits: text) else {
            throw .badRequest("Prefer", "wait must be a whole number of seconds")
        }
        return min(seconds, limits.waitSeconds)
    }

    /// Whether the request has `Prefer: return=minimal`.
    package var prefersMinimal: Bool { preference("return") == "minimal" }

    package var prefersInOrder: Bool { preference("in-order") != nil }

    /// The unquoted value of the first preference with this name; empty if it has no value.
    private func preference(_ name: String) -> String? {
        var rest: Substring = (header(.prefer) ?? "")[...]
        while !rest.isEmpty {
            let item: Substring = rest.prefix { $0 != "," }
            rest = rest[item.endIndex...].dropFirst()
            let pair: Substring = item.prefix { $0 != ";" }
            let key: Substring = pair.prefix { $0 != "=" }
            guard key.trimmed.lowercased() == name else { continue }
            return pair[key.endIndex...].dropFirst().trimmed.filter { $0 != "\"" }
        }
        return nil
    }

    /// The `Idempotency-Key`, with or without the quotes of a structured field.
    package func idempotencyKey(limits: APILimits) throws(Problem) -> String? {
        guard let text = header(.idempotencyKey) else { return nil }
        let isQuoted = text.utf8.count >= 2 && text.hasPrefix("\"") && text.hasSuffix("\"")
        let key = isQuoted ? String(text.dropFirst().dropLast()) : text
        guard (1...limits.idempotencyKeyBytes).contains(key.utf8.count),
            key.utf8.allSatisfy({ 0x21...0x7E ~= $0 && $0 != UInt8(ascii: "\"") })
        else {
            let size = "1 to \(limits.idempotencyKeyBytes)"
            throw .badRequest("Idempotency-Key", "must be \(size) visible ASCII characters without spaces and quotes")
        }
        return key
    }

    /// Whether the client has this version already (`If-None-Match`, weak comparison).
    package func has(entityTag: String) -> Bool {
        header(.ifNoneMatch).map { Self.list($0, names: [entityTag, "W/\(entityTag)"]) } ?? false
    }

    /// Refuses to change what is no longer the version that the client has read (`If-Match`, strong comparison).
    package func requireVersion(_ entityTag: String) throws(Problem) {
        guard let condition = header(.ifMatch), !Self.list(condition, names: [entityTag]) else { return }
        throw Problem(.preconditionFailed, "the current ETag is \(entityTag)")
    }

    private static func list(_ condition: String, names tags: [String]) -> Bool {
        condition.split(separator: ",").map(\.trimmed).contains { $0 == "*" || tags.contains($0) }
    }
}

extension Call {
    /// A request that the node makes itself on behalf of a user.
    package init(posting body: [UInt8], to path: String, as principal: Principal) {
        var random = SystemRandomNumberGenerator()
        let requestID = RequestID.accepting(nil, using: &random)
        self.init(
            head: HTTPRequest(method: .post, scheme: nil, authority: nil, path: path), parameters: [], query: .none,
            body: body, principal: principal, origin: Origin(address: "", requestID: requestID.rawValue),
            requestID: requestID, trace: .continuing(traceparent: [], tracestate: [], sampled: false, using: &random),
            path: path, template: path)
    }

    /// Makes this a request to `route`, for metrics, logs and audit events.
    package mutating func bind(to route: Route) {
        template = route.path
        auditAction = route.auditAction
        traits = route.traits
        deprecation = route.deprecation
    }
}
