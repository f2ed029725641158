import Digests

/// `<login>.<secret>`, 32 random bytes each. The first part stays the same for a login, and the state has only a digest
/// of it, as the login's id: whoever shows it has been given a refresh token of this login, be it an old one.
struct RefreshToken {
    private static let partBytes = 32

    private let login: [UInt8]
    private let secret: [UInt8]

    /// The first of a login.
    init() {
        login = .random(count: Self.partBytes)
        secret = .random(count: Self.partBytes)
    }

    private init(login: [UInt8], secret: [UInt8]) {
        self.login = login
        self.secret = secret
    }

    init?(_ text: String) {
        let parts = text.utf8.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        guard parts.count == 2, let login = Base64.bytes(urlText: parts[0]), login.count == Self.partBytes,
            let secret = Base64.bytes(urlText: parts[1]), secret.count == Self.partBytes
        else { return nil }
        self.init(login: login, secret: secret)
    }

    var text: String { "\(Base64.urlText(login)).\(Base64.urlText(secret))" }
    /// Of the credential in the state.
    var loginID: String { "login-\(Base64.urlText(Digest.sha256(login)))" }
    /// Of the part that changes.
    var digest: [UInt8] { Digest.sha256(secret) }

    /// The one that replaces this one. Only who has this one can know it, and only with the salt.
    func next(salt: [UInt8]) -> RefreshToken {
        RefreshToken(login: login, secret: Digest.sha256(salt + secret))
    }
}
