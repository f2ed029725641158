import Access
import FoundationEssentials
import HTTPTypes

// A browser sends no bearer token by itself. It asks a person for a name and a password (RFC 7617): the key is the
// password. From then on it sends that with every request to this server, also with those that pages of others have it
// make. So it opens the contract, which is the same for everybody, and nothing else.
extension Route {
    var opensToBrowsers: Bool { access.permissions == [.readContract] }
}

extension Call {
    /// The header `Authorization`, with what a person has typed as the bearer token that it is.
    package func authorization(for route: Route) -> String? {
        let value = header(.authorization)
        guard route.opensToBrowsers, let value, value.isBasicAuthorization,
            let pair = Data(base64Encoded: String(value.dropFirst("Basic ".count))),
            let colon = pair.firstIndex(of: UInt8(ascii: ":"))
        else { return value }
        return "Bearer \(String(decoding: pair[pair.index(after: colon)...], as: UTF8.self))"
    }
}

extension String {
    package var isBasicAuthorization: Bool { lowercased().hasPrefix("basic ") }
}

extension Problem {
    /// Has a browser ask for the key.
    mutating func askPerson() {
        guard code == .unauthenticated else { return }
        headers[.wwwAuthenticate] = "Basic realm=\"AMAS\", charset=\"UTF-8\""
        detail = "use any user name, and an API key or access token as the password"
    }
}
