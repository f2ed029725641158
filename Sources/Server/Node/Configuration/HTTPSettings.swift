public import APICore
import Egress
public import RaftServer
import TextEncoding

/// How the node serves its clients, beside where.
public struct HTTPSettings: Sendable {
    /// Nil: administration is served with all else.
    public var administration: PeerAddress?
    /// Nil: plaintext.
    public var tls: TLSFiles?
    var trustedProxies: [IPRange]
    var forwardingHeader: ForwardingHeader
    /// Of other servers whose web pages may call this one.
    var allowedOrigins: [String]
    var rates: RateLimits
    var modelBodyBytes: Int
    var modelBytesInFlight: Int
    var valueBytesInFlight: Int
}

extension SettingReader {
    /// - Parameter canRead: whether a file is there and may be read.
    mutating func http(canRead: (String) -> Bool) -> HTTPSettings {
        let administration = address("http.admin_listen")
        let body = integer("http.model_body_megabytes")
        let inFlight = integer("http.model_in_flight_megabytes")
        if inFlight < body {
            report("http.model_in_flight_megabytes", "must be at least http.model_body_megabytes (\(body))")
        }
        return HTTPSettings(
            administration: administration.host.isEmpty ? nil : administration, tls: httpTLS(canRead: canRead),
            trustedProxies: trustedProxies(), forwardingHeader: forwardingHeader(), allowedOrigins: allowedOrigins(),
            rates: rates(), modelBodyBytes: body << 20, modelBytesInFlight: inFlight << 20,
            valueBytesInFlight: integer("http.value_in_flight_megabytes") << 20)
    }

    private mutating func rates() -> RateLimits {
        var rates = RateLimits()
        rates.reads = integer("http.reads_per_minute")
        rates.writes = integer("http.writes_per_minute")
        rates.models = integer("http.models_per_minute")
        rates.logins = integer("http.logins_per_minute")
        for text in list("http.route_limits") {
            let parts = text.split(separator: "=", omittingEmptySubsequences: false).map { String($0).trimmed }
            if parts.count == 2, !parts[0].isEmpty, let limit = Int(parts[1]), Self.requestsPerMinute.contains(limit) {
                rates.routes[parts[0]] = limit
            } else {
                report(
                    "http.route_limits", "must be operationId=requests per minute, such as create_task=600, not \(text)"
                )
            }
        }
        return rates
    }

    static let requestsPerMinute = 0...10_000_000

    private mutating func httpTLS(canRead: (String) -> Bool) -> TLSFiles? {
        let files = ["http.tls.certificate", "http.tls.key"].map { ($0, text($0)) }
        if files.allSatisfy({ $0.1.isEmpty }) { return nil }
        for (key, path) in files {
            if path.isEmpty {
                report(key, "is not set: http.tls.certificate and http.tls.key must be set together")
            } else if !canRead(path) {
                report(key, "cannot be read: \(path)")
            }
        }
        return TLSFiles(certificate: files[0].1, privateKey: files[1].1)
    }

    private mutating func trustedProxies() -> [IPRange] {
        var ranges: [IPRange] = []
        for text in list("http.trusted_proxies") {
            if let range = IPRange(text) {
                ranges.append(range)
            } else {
                report("http.trusted_proxies", "is not an address range such as 10.0.0.0/8: \(text)")
            }
        }
        return ranges
    }

    private mutating func forwardingHeader() -> ForwardingHeader {
        let name = text("http.trusted_header")
        if let header = ForwardingHeader.allCases.first(where: { $0.rawValue.lowercased() == name.lowercased() }) {
            return header
        }
        report("http.trusted_header", "must be X-Forwarded-For or Forwarded, not \(name)")
        return .xForwardedFor
    }

    private mutating func allowedOrigins() -> [String] {
        let origins = list("http.allowed_origins")
        for origin in origins where !APIConfiguration.isWebOrigin(origin) {
            report("http.allowed_origins", "is not an https origin such as https://ops.example.org: \(origin)")
        }
        return origins
    }
}
