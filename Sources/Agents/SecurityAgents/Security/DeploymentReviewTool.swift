import AgentRuntime
import AnalysisKit
import CodeAgents

/// Runs a deployment linter for the security agent, and rates its findings by what an attacker could gain.
struct DeploymentReviewTool: SourceTool {
    let linter: any SourceTool

    var name: ToolName { linter.name }
    var summary: String { linter.summary }

    /// Words in the path of a file that sets up a developer's machine, a test or a build.
    private static let developmentWords: Set<Substring> = [
        "dev", "devcontainer", "development", "local", "override", "test", "tests", "testing", "e2e", "playwright",
        "ci", "builder", "packaging", "gitpod", "bench", "benchmark", "benchmarks", "fuzz", "debug", "github",
    ]
    private static let credentialRules: Set<String> = [
        "compose.secret", "dockerfile.secret", "ci.secret", "kubernetes.secret-value", "kubernetes.secret-in-config",
        "kubernetes.secret-in-file",
    ]

    func examine(_ sources: Sources) throws(AgentError) -> Evidence {
        var evidence: Evidence = try linter.examine(sources)
        guard !evidence.findings.isEmpty else { return evidence }
        let paths = Set(evidence.findings.map(\.location.path))
        let files = Dictionary(sources.files.filter { paths.contains($0.path) }.map { ($0.path, $0) }) { $1 }
        let scope = ReviewScope(sources.tree)
        var findings = FindingCollector(sources)
        for finding in evidence.findings {
            guard let file: SourceFile = files[finding.location.path] else {
                findings.add(finding)
                continue
            }
            findings.add(severity(of: finding, in: file, scope), finding, in: file, group: "")
        }
        let omitted: [Severity: Int] = evidence.omitted
        findings.store(in: &evidence, info: "settings for development, tests and examples")
        evidence.omitted.merge(omitted, uniquingKeysWith: +)
        return evidence
    }

    private func severity(of finding: Finding, in file: SourceFile, _ scope: ReviewScope) -> Severity {
        let words = Set(scope.relativePath(of: file).lowercased().split { !$0.isLetter && !$0.isNumber })
        // A workflow runs with the repository's permissions, whatever it is for.
        let isWorkflow: Bool = finding.rule.hasPrefix("ci.")
        guard scope.isReviewed(file), isWorkflow || words.isDisjoint(with: Self.developmentWords) else { return .info }
        if finding.rule.hasPrefix("compose."), !scope.isShipped(file) { return .info }
        if Self.credentialRules.contains(finding.rule), !hasRandomValue(file.lineBytes(finding.location.line)) {
            // A password such as `postgres` is a default to be replaced, not a leak.
            let isDeployed: Bool =
                finding.rule.hasPrefix("kubernetes.") || !words.isDisjoint(with: ["prod", "production"])
            return isDeployed && !isWorkflow ? max(finding.severity, .medium) : .info
        }
        func mentions(_ words: String...) -> Bool { words.contains { ByteSearch.contains($0, in: file.bytes) } }
        // Stores that nothing depends on and nothing restarts are started by hand, for a program on the host.
        if finding.rule == "compose.open-store", !mentions("restart", "depends_on", "deploy:", "build:") {
            return .info
        }
        // These supervisors start as root and then change the user.
        if finding.rule == "dockerfile.root", mentions("s6-overlay", "linuxserver/", "gosu", "su-exec") { return .info }
        // Hardening beyond Kubernetes' defaults is left to the deployment agent.
        if finding.rule.hasPrefix("kubernetes."), finding.severity == .low { return .info }
        // These can only be exploited after a third party has been compromised.
        let isIndirect: Bool = finding.rule == "ci.unpinned-action" || finding.rule.hasSuffix(".piped-download")
        return isIndirect ? max(finding.severity, .medium) : finding.severity
    }

    /// Whether a line has a provider's token, or a word that is long and varied enough to have been generated.
    private func hasRandomValue(_ line: ArraySlice<UInt8>) -> Bool {
        let bytes = Array(line)
        let secrets = SecretScanner.secrets(in: bytes, range: bytes.indices, unquotedValues: true)
        if let token = secrets.first(where: \.isIssued) { return SecretScanner.isPlausible(token, in: bytes) }
        return line.split { Ascii.isSpace($0) || "=:\"'_-.".utf8.contains($0) }.contains(
            where: SecretsTool.looksGenerated)
    }
}
