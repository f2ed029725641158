public import Egress
import FoundationEssentials

/// An opened secret for one server.
public struct Credential: Sendable {
    private let username: String
    private let value: Secret

    public init(username: String, value: Secret) { (self.username, self.value) = (username, value) }

    /// The `Authorization` header for git. Most servers that take a token as the password accept any user name.
    var basic: Secret { Secret("Basic \(encoded)") }

    /// The `Authorization` header for a download.
    var basicOrBearer: Secret { username.isEmpty ? Secret("Bearer \(value.reveal())") : basic }

    private var encoded: String {
        Data("\(username.isEmpty ? "x-access-token" : username):\(value.reveal())".utf8).base64EncodedString()
    }

    /// For text that the server has sent.
    func masked(in text: String) -> String { value.masked(in: Secret(encoded).masked(in: text)) }
}
