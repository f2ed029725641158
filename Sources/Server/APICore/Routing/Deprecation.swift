import HTTPTypes
package import Telemetry

/// That a route is on its way out. Every answer of it says so, and the OpenAPI document.
package struct Deprecation: Sendable {
    /// Since when nobody should begin to use it.
    package var since: WallTime
    /// From when on it may be gone; nil while that is open.
    var sunset: WallTime?
    /// The path that takes its place; nil if none does.
    var successor: String?

    /// RFC 9745, RFC 8594, RFC 5829.
    func announce(in answer: inout Answer) {
        answer.headers[.deprecation] = "@\(since.microsecondsSince1970 / 1_000_000)"
        if let sunset {
            answer.headers[.sunset] = ServerCondition.format(sunset.microsecondsSince1970 / 1_000_000)
        }
        guard let successor else { return }
        answer.headers.append(HTTPField(name: .link, value: "<\(successor)>; rel=\"successor-version\""))
    }
}
