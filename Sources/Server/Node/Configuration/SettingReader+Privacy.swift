import Access
import TextEncoding

extension SettingReader {
    mutating func privacy(saltFile: String, read: (String) -> String?) -> PrivacyPolicy {
        var policy = PrivacyPolicy()
        let name = text("privacy.class")
        if let known = DataClass(rawValue: name) {
            policy.dataClass = known
        } else {
            let all = DataClass.allCases.map(\.rawValue).joined(separator: ", ")
            report("privacy.class", "must be one of \(all), not \(name)")
        }
        for destination in TextDestination.allCases where destination != .audit {
            policy.exceptions[destination] = redactions("privacy.\(destination.rawValue)")
        }
        policy.trustedProviders = Set(list("privacy.trusted_providers"))
        if saltFile.isEmpty { return policy }
        let salt = Array((read(saltFile) ?? "").trimmed.utf8)
        if salt.count < PrivacyPolicy.fewestSaltBytes {
            report(
                "privacy.salt_file",
                "cannot be read, or is shorter than \(PrivacyPolicy.fewestSaltBytes) bytes: \(saltFile)")
        }
        policy.salt = salt
        return policy
    }

    /// Pairs such as `email=hash`.
    private mutating func redactions(_ key: String) -> [PIIKind: Redaction] {
        var redactions: [PIIKind: Redaction] = [:]
        for text in list(key) {
            let parts = text.split(separator: "=", maxSplits: 1).map { String($0).trimmed }
            if parts.count == 2, let kind = PIIKind(rawValue: parts[0]), let redaction = Redaction(rawValue: parts[1]) {
                redactions[kind] = redaction
            } else {
                let kinds = PIIKind.allCases.map(\.rawValue).joined(separator: ", ")
                let all = Redaction.allCases.map(\.rawValue).joined(separator: ", ")
                report(key, "must be kind=treatment, not \(text); kinds are \(kinds); treatments are \(all)")
            }
        }
        return redactions
    }
}
