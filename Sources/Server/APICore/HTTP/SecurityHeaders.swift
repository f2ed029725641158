import Access
import Digests
import FoundationEssentials
import HTTPTypes

/// What every answer forbids browsers to do with it, whatever it is: nothing is run, framed, guessed at, or shown by
/// pages of others.
enum SecurityHeaders {
    /// - Parameter isSecure: whether the answer goes out under TLS; then browsers ask for nothing less for a year.
    static func add(to headers: inout HTTPFields, isSecure: Bool) {
        headers[.xContentTypeOptions] = "nosniff"
        if headers[.crossOriginResourcePolicy] == nil { headers[.crossOriginResourcePolicy] = "same-origin" }
        if headers[.contentSecurityPolicy] == nil {
            headers[.contentSecurityPolicy] = "default-src 'none'; frame-ancestors 'none'"
        }
        if isSecure { headers[.strictTransportSecurity] = "max-age=31536000" }
    }
}

extension Answer {
    /// A page for a person. It runs and shows what is given here, and asks this server only.
    /// - Parameters:
    ///   - style: exactly what is between `<style>` and `</style>`; nil if there is none.
    ///   - script: the same of `<script>`.
    package static func page(_ html: String, style: String? = nil, script: String? = nil) -> Answer {
        var policy = "default-src 'none'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
        for (kind, text) in [("style", style), ("script", script)] {
            guard let text else { continue }
            policy += "; \(kind)-src 'sha256-\(Data(Digest.sha256(Array(text.utf8))).base64EncodedString())'"
        }
        if script != nil { policy += "; connect-src 'self'" }
        var answer = Answer.text(html, type: "text/html; charset=utf-8")
        answer.headers[.contentSecurityPolicy] = policy
        answer.headers[.referrerPolicy] = "no-referrer"
        return answer
    }
}
