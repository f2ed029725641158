import Glibc

/// How a provider says when to come back, in one of the forms that are met.
struct RetryAfter: Sendable {
    enum Form: String, CaseIterable {
        /// `Retry-After` in seconds.
        case seconds
        /// `Retry-After` as a date, beside the answer's own `Date`.
        case date
        /// `retry-after-ms`
        case milliseconds = "ms"
        /// `x-ms-retry-after-ms`
        case azure = "x-ms"
        /// `x-ratelimit-reset-requests` as a duration in Go's form, beside no remaining requests.
        case reset
    }

    var form: Form
    var seconds: Double

    /// - Parameter text: seconds, or a form's name, alone for 5 seconds or with a number: `7`, `date`, `date:60`,
    ///   `ms:250`.
    init(_ text: String) throws(ControlError) {
        let parts = text.split(separator: ":", maxSplits: 1)
        let form = parts.first.flatMap { Form(rawValue: String($0)) }
        let number = form == nil ? Double(text) : parts.count == 2 ? Double(parts[1]) : nil
        self.form = form ?? .seconds
        let isInMilliseconds = self.form == .milliseconds || self.form == .azure
        seconds = (number ?? (isInMilliseconds ? 5_000 : 5)) / (isInMilliseconds ? 1_000 : 1)
        let isWhole = number != nil || form != nil && parts.count == 1
        guard isWhole, 0...Double(Limits.milliseconds) ~= seconds else {
            let forms = Form.allCases.dropFirst().map(\.rawValue).joined(separator: ", ")
            throw ControlError("retry_after must be a string: seconds or one of \(forms), alone or followed by :number")
        }
    }

    /// Whole lines.
    var headers: String {
        switch form {
        case .seconds: "retry-after: \(seconds.shortest)\r\n"
        case .date: RetryAfter.dates(seconds: Int(seconds))
        case .milliseconds: "retry-after-ms: \((seconds * 1_000).shortest)\r\n"
        case .azure: "x-ms-retry-after-ms: \((seconds * 1_000).shortest)\r\n"
        case .reset: "x-ratelimit-remaining-requests: 0\r\nx-ratelimit-reset-requests: \(goDuration)\r\n"
        }
    }

    /// `2m59.56s`
    private var goDuration: String {
        "\(Int(seconds) / 60)m\(seconds.truncatingRemainder(dividingBy: 60).shortest)s"
    }

    private static func dates(seconds: Int) -> String {
        let now = time(nil)
        return "date: \(date(now))\r\nretry-after: \(date(now + seconds))\r\n"
    }

    /// `Sun, 06 Nov 1994 08:49:37 GMT`
    private static func date(_ time: time_t) -> String {
        var (time, parts) = (time, tm())
        gmtime_r(&time, &parts)
        var text = [CChar](repeating: 0, count: 64)
        let count = strftime(&text, text.count, "%a, %d %b %Y %H:%M:%S GMT", &parts)
        return String(decoding: text.prefix(count).map(UInt8.init), as: UTF8.self)
    }
}
