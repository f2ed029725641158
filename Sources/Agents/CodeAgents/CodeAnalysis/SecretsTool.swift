public import AgentRuntime
public import AnalysisKit

/// Credentials in source: tokens with a known beginning, private keys, passwords in URLs, and random-looking values
/// given to telling names. What it finds is never shown in full.
public struct SecretsTool: SourceTool {
    public init() {}

    public let name: ToolName = "secrets"
    public let summary = "Finds credentials in source and configuration; shows them masked."

    private static let sampleWords: [String] = [
        "test", "fixture", "mock", "dummy", "fake", "sample", "example", "demo", "localhost", "snakeoil", "develop",
        "dev.", "dev/", "dev-", "dev_", "insecure",
    ]

    public func examine(_ sources: Sources) throws(AgentError) -> Evidence {
        var findings = FindingCollector(sources)
        var credentials = 0
        let scope = ReviewScope(sources.tree)
        for file in sources.files {
            try sources.interrupt.check()
            let bytes = file.bytes
            let secrets = SecretScanner.secrets(
                in: bytes, range: 0..<bytes.count, unquotedValues: file.language.isConfiguration
            ).filter { SecretScanner.isPlausible($0, in: bytes) }
            guard !secrets.isEmpty else { continue }
            let tests = scope.isReviewed(file) ? file.inlineTestsOffset ?? .max : 0
            for secret in secrets {
                let offset = secret.range.lowerBound
                let isInTest = secret.rule.id == SecretPattern.assigned.id && file.isTest
                let rule = isInTest ? SecretPattern.assignedInTest : secret.rule
                let severity = severity(of: secret, rule, in: file, isSample: offset >= tests, scope)
                let finding = { file.finding(rule, at: offset, limits: sources.limits) }
                if severity != .info, !findings.isSuppressed(finding(), in: file) { credentials += 1 }
                findings.add(severity, finding())
            }
        }
        var evidence = sources.evidence(name)
        findings.store(in: &evidence, info: "keys and passwords in tests, examples and documentation")
        evidence.metrics = [Metric("secrets", "credentials in source", Double(findings.count))]
        let samples = findings.count - credentials
        let files = Grouped.many(sources.files.count, "file")
        evidence.headline =
            credentials > 0
            ? "\(Grouped.many(credentials, "credential")) in source"
            : samples > 0
                ? "no credentials in \(files), apart from \(Grouped.many(samples, "likely sample"))"
                : "no credentials in \(files)"
        return evidence
    }

    /// - Parameter isSample: the secret is in a test, an example, documentation or code from elsewhere.
    private func severity(
        of secret: SecretScanner.Secret, _ rule: Rule, in file: SourceFile, isSample: Bool, _ scope: ReviewScope
    ) -> Severity {
        let offset = secret.range.lowerBound
        if file.hasWaiver(at: offset) { return .info }
        // A token in its issuer's format may be live wherever it is. Anyone can make up the other kinds.
        if secret.isIssued { return rule.severity }
        guard !isSample, !isInDocumentation(offset, of: file) else { return .info }
        // The name of the file, or of the variable that holds a key, may say that it is made up.
        let isKey = rule.id == "secret.private-key"
        let label = isKey ? file.bytes[..<offset].suffix(100).split(separator: Ascii.newline).suffix(2).joined() : nil
        let names = (scope.relativePath(of: file) + " " + (label.map { String(decoding: $0, as: UTF8.self) } ?? ""))
            .lowercased().replacing("latest", with: "")
        if Self.sampleWords.contains(where: { names.contains($0) }) { return isKey ? .info : max(rule.severity, .medium) }
        if rule.id == "secret.url-password", !Self.looksGenerated(file.bytes[secret.range]) {
            // A host without a domain is a service of a local set-up.
            let host = file.bytes[secret.range.upperBound...].dropFirst().prefix { Ascii.isName($0) || ".-".utf8.contains($0) }
            if !host.contains(UInt8(ascii: ".")) { return .info }
        }
        guard rule.id == SecretPattern.assigned.id else { return rule.severity }
        // Configuration files show their optional settings as comments, with made-up values.
        let first = file.lineBytes(file.line(at: offset)).first { !Ascii.isSpace($0) }
        if file.language.isConfiguration, first == UInt8(ascii: "#") { return max(rule.severity, .low) }
        // A short or made-up value is more often a default for local use than a leak.
        let isLeak = secret.range.count >= 16 && Self.looksGenerated(file.bytes[secret.range])
        // The rules for Compose files judge their guessable passwords.
        let matters = scope.isShipped(file) && !file.fileName.contains("compose.")
        return isLeak ? rule.severity : matters ? max(rule.severity, .medium) : .info
    }

    /// Whether a value mixes digits and letters as a generator does, unlike a word that is followed by a number.
    public static func looksGenerated(_ value: ArraySlice<UInt8>) -> Bool {
        value.count >= 10 && Set(value).count >= 8 && value.contains(where: Ascii.isLetter)
            && zip(value, value.dropFirst()).count { Ascii.isDigit($0) != Ascii.isDigit($1) } >= 2
    }

    /// In a doc comment, a docstring or a Markdown string. Other comments count, because code is disabled with its
    /// credentials in it.
    private func isInDocumentation(_ offset: Int, of file: SourceFile) -> Bool {
        let index = file.firstToken(from: offset + 1) - 1
        guard index >= 0, case let token = file.tokens[index], token.end > offset else { return false }
        let start = file.bytes[token.start...]
        if token.isString, case let text = file.text(token), text.contains("```") || text.hasSuffix(" MD") { return true }
        let marks: [String] =
            token.kind == .comment ? ["///", "//!", "/**"] : file.isFirstOnLine(token) ? ["\"\"\""] : []
        return marks.contains { start.starts(with: $0.utf8) }
    }
}
