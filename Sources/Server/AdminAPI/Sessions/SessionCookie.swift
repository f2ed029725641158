import APICore
import APISupport
import Access
import Digests
import HTTPTypes
import TextEncoding

/// The cookie that holds a browser's refresh token. Scripts cannot read it, and only the session routes receive it.
struct SessionCookie {
    static let path = "/api/v1/auth/session"

    private let name: String
    private let isSecure: Bool

    /// - Parameter clusterID: browsers share cookies between the ports of a host, so each cluster has its own name.
    init(clusterID: String?, isSecure: Bool) {
        name = "amas_session_\(Hexadecimal.text(Digest.sha256(Array((clusterID ?? "").utf8)).prefix(4)))"
        self.isSecure = isSecure
    }

    func refreshToken(in call: Call) -> String? { call.cookie(name) }

    /// The value of `Set-Cookie` that stores the token.
    func storing(_ refreshToken: String, seconds: UInt64) -> String {
        "\(name)=\(refreshToken); Path=\(Self.path); Max-Age=\(seconds); HttpOnly; SameSite=Strict"
            + (isSecure ? "; Secure" : "")
    }

    /// The value of `Set-Cookie` that deletes the cookie.
    var deletion: String { storing("", seconds: 0) }
}

extension Call {
    /// Nil if the browser did not send the cookie.
    func cookie(_ name: String) -> String? {
        for pair in (header(.cookie) ?? "").split(separator: ";") {
            let parts = pair.split(separator: "=", maxSplits: 1)
            if parts.count == 2, parts[0].trimmed == name { return parts[1].trimmed }
        }
        return nil
    }
}
