import AnalysisKit
import Egress
import JSON
import TextEncoding

extension PlatformResponse {
    /// The header `Retry-After` in seconds from now, at most a day. A date is compared with the response's own `Date`.
    public func retryAfter(now: Int64) -> Int? {
        guard let value = headers["Retry-After"]?.trimmed else { return nil }
        if let seconds = Double(value) { return Self.delay(seconds) }
        return Self.seconds(httpDate: value).flatMap { delay(until: $0, now: now) }
    }

    /// - Parameter end: seconds since 1970 by the platform's clock.
    func delay(until end: Double, now: Int64) -> Int? {
        Self.delay(end - (headers["Date"].flatMap(Self.seconds(httpDate:)) ?? Double(now)))
    }

    /// The status with the platform's message.
    func reason(_ message: String?) -> String {
        let text = message?.line(limitedTo: 500) ?? ""
        return text.isEmpty ? "HTTP \(status)" : "HTTP \(status): \(text)"
    }

    private static func delay(_ seconds: Double) -> Int? {
        seconds.isNaN ? nil : Int(min(max(seconds, 0), 86_400).rounded(.up))
    }

    /// `Sun, 06 Nov 1994 08:49:37 GMT`
    private static func seconds(httpDate text: String) -> Double? {
        let months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"]
        let parts = text.split(separator: " ").map(String.init)
        guard parts.count == 6, parts[5] == "GMT", let month = months.firstIndex(of: parts[2]) else { return nil }
        return DataText.seconds("\(parts[3])-\(month < 9 ? "0" : "")\(month + 1)-\(parts[1])T\(parts[4])Z")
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
