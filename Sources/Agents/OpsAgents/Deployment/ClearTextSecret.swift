import AnalysisKit
import TextEncoding

/// A credential written out under a name that says what it is: `DB_PASSWORD=hunter2`.
///
/// Unlike `SecretScanner` it does not ask for randomness: in a configuration the name alone tells.
enum ClearTextSecret {
    /// The last words of names whose values are secret.
    private static let endings = [
        "PASSWORD", "PASSWD", "PWD", "PASS", "PASSPHRASE", "SECRET", "TOKEN", "API_KEY", "APIKEY", "ACCESS_KEY",
        "SECRET_KEY", "PRIVATE_KEY", "ENCRYPTION_KEY", "SIGNING_KEY", "MASTER_KEY", "SECRET_KEY_BASE",
    ]
    /// What people write where the value belongs.
    private static let placeholders = [
        "changeme", "change-me", "change_me", "placeholder", "replace", "redacted", "your-", "your_", "xxxx", "****",
        "todo", "example", "dummy", "fake",
    ]
    private static let words: Set<String> = [
        "true", "false", "yes", "no", "none", "null", "optional", "required", "disabled",
    ]

    static func isTelling(_ name: String) -> Bool {
        let plain = words(of: name)
        return endings.contains { plain == $0 || plain.hasSuffix("_\($0)") }
    }

    /// `dbPassword`, `db-password` and `db.password` as `DB_PASSWORD`.
    private static func words(of name: String) -> String {
        var text: [UInt8] = []
        var isAfterSmall = false
        for byte in name.utf8.prefix(200) {
            let isCapital = byte &- 65 < 26
            if isCapital, isAfterSmall { text.append(95) }
            text.append(Ascii.isName(byte) ? (byte &- 97 < 26 ? byte & 0xDF : byte) : 95)
            isAfterSmall = Ascii.isName(byte) && !isCapital && byte != 95
        }
        return String(decoding: text, as: UTF8.self)
    }

    /// A value rather than a reference to one, a path, a switch or a placeholder.
    static func isLiteral(_ value: String) -> Bool {
        let text = value.trimmed.lowercased()
        guard text.utf8.count >= 3, !words.contains(text), DataText.number(text) == nil || text.utf8.count >= 6 else {
            return false
        }
        guard !text.contains("$"), !text.contains("{{"), !text.contains("("), text.first != "/", text.first != "<",
            !text.contains("://"), !text.hasPrefix("enc["), !text.hasPrefix("vault:"), !text.hasPrefix("arn:")
        else { return false }
        // `API_KEY_VALUE` and `__TOKEN__` are replaced by a script.
        guard !(value.contains("_") && value.allSatisfy { $0.isUppercase || $0 == "_" }) else { return false }
        return !placeholders.contains { text.contains($0) }
    }

    /// Whether a value is a default to be replaced rather than a leak: `postgres`, `shop-secret`, or the user's name.
    /// - Parameter names: of the service, its user and its database.
    static func isDefault(_ value: String, names: [String]) -> Bool {
        let usual: Set<String> = [
            "password", "passwd", "pass", "pwd", "secret", "admin", "root", "user", "test", "guest", "postgres", "mysql",
            "mariadb", "redis", "mongo", "db", "my", "key", "foobar", "super", "rootpassword", "mysecretpassword",
        ]
        let known: Set<String> = usual.union(names.map { $0.lowercased() })
        let text: String = value.lowercased().replacing("passw0rd", with: "password")
        let parts: [String] = text.split { !$0.isLetter }.map(String.init)
        return known.contains(text) || (!parts.isEmpty && text.count(where: \.isNumber) <= 3 && parts.allSatisfy(known.contains))
    }

    /// Whether a text is a URL such as `postgresql://user:pass@localhost/db`, which only satisfies a build or a test.
    /// - Parameter startsServers: whether the file starts its own servers, so that any local password is made up.
    static func isSampleAddress(_ text: Substring, startsServers: Bool = false) -> Bool {
        guard !text.contains(" "), let rest = text.split(separator: "://").dropFirst().first.map(String.init),
            let (credentials, host) = rest.halves(at: "@"), let (user, password) = credentials.halves(at: ":")
        else { return false }
        let isLocal: Bool = ["localhost", "127.0.0.1"].contains(host.prefix { $0 != ":" && $0 != "/" })
        return isLocal
            && (startsServers || (!user.isEmpty && password.hasPrefix(user)) || ["pass", "password", "secret", "test", "dummy"].contains(password))
    }

    /// The evidence for a credential, or nil where name and value hold none.
    static func masked(name: String, value: String) -> String? {
        if isTelling(name), isLiteral(value) { return "\(name): [\(value.utf8.count) characters masked]" }
        // A value may be a whole file: the first line with a credential is shown.
        for line in value.split(separator: "\n") where !isSampleAddress(line) {
            let bytes = Array(line.utf8)
            let secrets = SecretScanner.secrets(in: bytes, range: 0..<bytes.count, unquotedValues: true)
            guard !secrets.isEmpty else { continue }
            return "\(name): \(SecretScanner.masked(bytes, range: 0..<bytes.count, secrets: secrets).trimmed)"
        }
        return nil
    }
}
