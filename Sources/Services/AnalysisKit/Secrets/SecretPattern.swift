import SecretFormats

/// A credential that gives itself away by how it begins, and what is said where one is found.
public struct SecretPattern: Sendable {
    var rule: Rule
    var prefix: [UInt8]
    var alphabet: SecretFormat.Alphabet
    /// Bytes behind the prefix.
    var length: ClosedRange<Int>

    private init(_ format: SecretFormat) {
        // Web and mobile apps ship Google API keys by design.
        rule = Self.rule(format.kind, format.title, severity: format.kind == "google-api-key" ? .medium : .critical)
        prefix = format.prefix
        alphabet = format.alphabet
        length = format.length
    }

    static func rule(
        _ kind: String, _ title: String, severity: Severity, certainty: Certainty = .likely, cwe: String = "CWE-798"
    ) -> Rule {
        Rule(
            id: "secret.\(kind)", severity: severity, certainty: certainty, title: title,
            description: "A credential is in the source, where anyone with read access can use it, and stays in the "
                + "version history after it is removed.",
            remediation: "Revoke the credential, issue a new one, and read it from the environment or a secret store.",
            cwe: cwe)
    }

    static let all = SecretFormat.all.map(SecretPattern.init)

    /// The patterns that begin with a byte.
    static let byFirstByte: [[SecretPattern]] = {
        var table = [[SecretPattern]](repeating: [], count: 256)
        for pattern in all { table[Int(pattern.prefix[0])].append(pattern) }
        return table
    }()

    /// The bytes with which some secret begins: `-` of a key, `:` of a URL, `e` of a web token, and all prefixes.
    static let beginnings: [Bool] = byFirstByte.enumerated().map { byte, patterns in
        !patterns.isEmpty || byte == 45 || byte == 58 || byte == 101
    }

    static let privateKey = rule("private-key", "Private key", severity: .critical, cwe: "CWE-321")
    static let webToken = rule("json-web-token", "JSON web token", severity: .medium)
    static let urlPassword = rule("url-password", "Password in a URL", severity: .high)
    public static let assigned = rule("assigned", "Secret value in source", severity: .high, certainty: .possible)
    /// The same in a test, where it is most often made up.
    public static let assignedInTest = rule("assigned", "Secret value in a test", severity: .low, certainty: .possible)
}
