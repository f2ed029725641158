import AnalysisKit
import Egress
import FoundationEssentials
import JSON
import TextEncoding

extension PlatformResponse {
    /// The header `Retry-After` in seconds from now, at most a day. A date is compared with the response's own `Date`.
    public func retryAfter(now: Int64) -> Int? {
        headers.retryAfterSeconds(now: Date(timeIntervalSince1970: Double(now))).flatMap(Self.delay)
    }

    /// - Parameter end: seconds since 1970 by the platform's clock.
    func delay(until end: Double, now: Int64) -> Int? {
        Self.delay(end - headers.serverTime(now: Date(timeIntervalSince1970: Double(now))).timeIntervalSince1970)
    }

    /// The status with the platform's message.
    func reason(_ message: String?) -> String {
        let text = message?.line(limitedTo: 500) ?? ""
        return text.isEmpty ? "HTTP \(status)" : "HTTP \(status): \(text)"
    }

    private static func delay(_ seconds: Double) -> Int? {
        seconds.isNaN ? nil : Int(min(max(seconds, 0), 86_400).rounded(.up))
    }
}

extension Verdict {
    /// For a plain HTTP receiver. Any server error may have had an effect.
    public static func standard(_ response: PlatformResponse, now: Int64) -> Verdict {
        standard(response, now: now, message: nil)
    }

    static func standard(_ response: PlatformResponse, now: Int64, message: String?) -> Verdict {
        switch response.status {
        case 200...299: .accepted
        case 401: .unauthorized(response.reason(message))
        case 408, 425, 429: .limited(seconds: response.retryAfter(now: now))
        // A receiver may redirect to a result after it has acted.
        case 302, 303: .unknown(response.reason(message))
        case 300...499: .refused(response.reason(message))
        default: .unknown(response.reason(message))
        }
    }
}
