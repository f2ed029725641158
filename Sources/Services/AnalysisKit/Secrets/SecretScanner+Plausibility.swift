extension SecretScanner {
    /// Passwords of local development set-ups and of examples.
    private static let defaultPasswords: Set<String> = [
        "pass", "pwd", "passw0rd", "root", "admin", "guest", "postgres", "mysql", "redis", "user", "username", "1234",
        "12345", "123456", "hunter2", "foobar", "token", "x-oauth-basic",
    ]
    /// Names of values that are public, or identify a position rather than a user.
    private static let publicNames = [
        "public", "pagetoken", "nexttoken", "continuationtoken", "sitekey", "canceltoken",
    ]

    /// False for a match that must be masked to be safe, but is unlikely to be a working credential.
    public static func isPlausible(_ secret: Secret, in bytes: [UInt8]) -> Bool {
        switch secret.rule.id {
        case SecretPattern.privateKey.id: hasKeyMaterial(bytes[(secret.range.lowerBound + secret.publicPrefix)...])
        case SecretPattern.urlPassword.id: isRemotePassword(secret.range, in: bytes)
        case SecretPattern.assigned.id: isCredentialValue(secret.range, in: bytes)
        // The key of Azure's storage emulator is published.
        default: !bytes[secret.range].dropFirst(secret.publicPrefix).starts(with: "Eby8vdM02xNOcqFl".utf8)
        }
    }

    /// Parsers and templates contain the header of a key without a key after it.
    private static func hasKeyMaterial(_ following: ArraySlice<UInt8>) -> Bool {
        let text = String(decoding: following.prefix(400), as: UTF8.self).replacing("\\n", with: "\n")
        let body = text.firstRange(of: "-----").map { text[..<$0.lowerBound] } ?? text[...]
        let words = body.utf8.split { !Ascii.isName($0) && !"+/=".utf8.contains($0) }
        guard !body.prefix(100).contains("...") else { return false }
        // DER keys and OpenSSH keys have fixed beginnings; encrypted and OpenPGP keys have full lines.
        return words.contains { word in
            word.count >= 60 || word.starts(with: "MII".utf8) || word.starts(with: "b3Blbn".utf8)
        }
    }

    private static func isRemotePassword(_ range: Range<Int>, in bytes: [UInt8]) -> Bool {
        let password = String(decoding: bytes[range], as: UTF8.self).lowercased()
        let slash = bytes[..<range.lowerBound].lastIndex(of: Ascii.slash) ?? 0
        let user = bytes[slash..<range.lowerBound].dropFirst().dropLast()
        let hostBytes = bytes[(range.upperBound + 1)...].prefix { Ascii.isName($0) || ".-".utf8.contains($0) }
        let host = String(decoding: hostBytes, as: UTF8.self).lowercased()
        let isLocal =
            ["localhost", "127.0.0.1", "0.0.0.0", "host", "hostname", ""].contains(host) || host.contains("example")
        // `$TOKEN`, or a description such as `AuthToken` or `API_KEY`.
        let isVariable =
            password.first.map { "$%[*".contains($0) } == true
            || ["token", "key", "pass", "pwd"].contains { password.hasSuffix($0) }
        return !isLocal && !isVariable && !defaultPasswords.contains(password) && !bytes[range].elementsEqual(user)
    }

    private static func isCredentialValue(_ range: Range<Int>, in bytes: [UInt8]) -> Bool {
        let value = bytes[range]
        // Translations and URLs.
        guard value.allSatisfy({ $0 < 128 }), !ByteSearch.contains("://", in: value) else { return false }
        // Regular expressions and lists.
        if value.contains(where: { "[]|".utf8.contains($0) }) {
            let candidate = CandidateValue(value)
            guard candidate.isRandom || (candidate.mixesDigits && !candidate.isTemplate) else { return false }
        }
        let before: [UInt8] = bytes[max(0, range.lowerBound - 80)..<range.lowerBound].map(Ascii.lowercased)
        let word = before.split { !Ascii.isName($0) && $0 != UInt8(ascii: "-") }.last ?? []
        let name: [UInt8] = word.filter(Ascii.isLetter)
        guard !publicNames.contains(where: { ByteSearch.contains($0, in: name) }) else { return false }
        // Without a digit it is a label or a message key, such as `Password:` or `auth.login/forgot`.
        let isPhrase = value.dropLast().allSatisfy { Ascii.isLetter($0) || "_-./:'".utf8.contains($0) }
        return !isPhrase || value.last.map(Ascii.isDigit) == true
    }
}
