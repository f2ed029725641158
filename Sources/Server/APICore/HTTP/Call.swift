import Access
import HTTPTypes
import Orchestration
import Raft
import Telemetry
import TextEncoding

/// A request on its way through a route: checked as far as every request is checked.
struct Call: Sendable {
    var head: HTTPRequest
    /// Decoded values of the path template's names.
    var parameters: [String]
    var query: QueryItems
    /// Empty unless the route takes a body.
    var body: [UInt8]
    /// Nil on open routes.
    var principal: Principal?
    var origin: Origin
    /// That of the route; empty while there is none.
    var operation = ""
    var requestID: RequestID
    var trace: TraceContext
    /// The path as sent, without the query.
    var path: String
    /// That of the route, for figures; `none` while there is no route.
    var template: String
    /// What is left of the caller's limit; nil where there is none.
    var rate: RateVerdict?
    /// That of the route.
    var deprecation: Deprecation?
    var requestClass = RequestClass.immediate
    /// Nil unless the request is sampled.
    var span: NodeSpan?
    /// Set for a route whose body is a stream.
    var stream: StreamedBody?

    /// Whoever calls a route that is not open is somebody.
    var caller: Principal {
        guard let principal else { preconditionFailure("only open routes are called by nobody") }
        return principal
    }

    func header(_ name: HTTPField.Name) -> String? { head.headerFields[name] }

    /// A boolean query parameter; false if absent.
    func flag(_ name: String) throws(Problem) -> Bool {
        switch query[name] {
        case nil, "false": return false
        case "true": return true
        default: throw .badRequest(name, "must be true or false")
        }
    }

    /// The seconds of `Prefer: wait=N` (RFC 7240), cut to the limit; nil without that preference.
    func wait(limits: APILimits) throws(Problem) -> UInt64? {
        for preference in (header(.prefer) ?? "").split(separator: ",") {
            let parts = preference.prefix { $0 != ";" }.split(separator: "=", maxSplits: 1)
            guard parts.first?.trimmed.lowercased() == "wait" else { continue }
            let text = parts.count == 2 ? parts[1].trimmed.filter { $0 != "\"" } : ""
            guard let seconds = UInt64(digits: text) else {
                throw .badRequest("Prefer", "wait must be a whole number of seconds")
            }
            return min(seconds, limits.waitSeconds)
        }
        return nil
    }

    /// The `Idempotency-Key`, with or without the quotes of a structured field.
    func idempotencyKey(limits: APILimits) throws(Problem) -> String? {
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
    func has(entityTag: String) -> Bool {
        header(.ifNoneMatch).map { Self.list($0, names: [entityTag, "W/\(entityTag)"]) } ?? false
    }

    /// Refuses to change what is no longer the version that the client has read (`If-Match`, strong comparison).
    func requireVersion(_ entityTag: String) throws(Problem) {
        guard let condition = header(.ifMatch), !Self.list(condition, names: [entityTag]) else { return }
        throw Problem(.preconditionFailed, "the current ETag is \(entityTag)")
    }

    private static func list(_ condition: String, names tags: [String]) -> Bool {
        condition.split(separator: ",").map(\.trimmed).contains { $0 == "*" || tags.contains($0) }
    }
}
