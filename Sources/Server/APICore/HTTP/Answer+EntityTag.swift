import Access
import Digests
import HTTPTypes
import TextEncoding

extension Answer {
    /// For what has no revision of its own: what it says is its version.
    package func taggedByContent() -> Answer {
        var answer = self
        answer.headers[.eTag] = "\"\(Hexadecimal.text(Digest.sha256(body).prefix(16)))\""
        return answer
    }

    private var hasWaited: Bool {
        (headers[.preferenceApplied] ?? "").split(separator: ",").contains { $0.trimmed.hasPrefix("wait=") }
    }

    /// Whoever has this version already is not sent it again (RFC 9110 §13.1.2). One who has waited for the end of a
    /// task is.
    mutating func omitKnownVersion(_ call: Call) {
        let isRead = call.head.method == .get || call.head.method == .head
        guard isRead, status == 200, !hasWaited, let tag = headers[.eTag],
            call.has(entityTag: tag)
        else { return }
        status = 304
        body = []
        headers[.contentType] = nil
    }
}
