import AgentRuntime
import AnalysisKit
import JSON

/// Runs a linter for the deployment agent. In a large target it folds repeats and only counts minor findings.
struct CondensedLintTool: SourceTool {
    let linter: any LintTool

    var name: ToolName { linter.name }
    var summary: String { linter.summary }

    /// Up to this many files, every finding is listed.
    private static let smallTargetFiles: Int = 20
    /// Matters of style, and settings that are usually a choice.
    private static let optionalRules: Set<String> = [
        "dockerfile.add", "dockerfile.relative-workdir", "dockerfile.sudo", "dockerfile.recommended-packages",
        "kubernetes.single-replica", "kubernetes.no-liveness-probe", "kubernetes.kept-job", "kubernetes.node-port",
        "kubernetes.unhealthy-eviction", "kubernetes.not-spread", "kubernetes.no-network-policy",
    ]
    /// Words in the path of a file that serves a developer, a test or a build.
    private static let helperWords: Set<Substring> = [
        "dev", "devcontainer", "develop", "development", "devel", "local", "test", "tests", "testing", "e2e",
        "playwright", "cypress", "ci", "circleci", "github", "builder", "packaging", "gitpod", "bench", "benchmark",
        "benchmarks", "fuzz", "debug", "hack", "lint", "mock", "nightly", "newest",
    ]

    func examine(_ sources: Sources) throws(AgentError) -> Evidence {
        var lint: Lint = try linter.lint(sources)
        guard sources.files.count > Self.smallTargetFiles, !lint.remarks.isEmpty,
            sources.arguments[Sources.unfoldedArgument] == nil
        else {
            return linter.evidence(of: lint, in: sources) { $0 }
        }
        let project: DeployedProject = DeployedProject(sources.tree)
        // In a collection of examples, they are the product.
        let hasProduct: Bool = 4 * lint.remarks.count { $0.file.role == .product } >= lint.remarks.count
        for index in lint.remarks.indices
        where isMinor(lint.remarks[index], of: lint, in: project, hasProduct: hasProduct) {
            lint.remarks[index].rule.rule.severity = .info
        }
        var minor: [Finding] = []
        var evidence: Evidence = linter.evidence(of: lint, in: sources) { findings in
            minor = findings.filter { $0.severity == .info }
            return Finding.folded(findings.filter { $0.severity != .info }, in: sources.tree) {
                $0.severity > .high || $0.rule == "ci.unpinned-action"
            }
        }
        if !minor.isEmpty {
            let rules: String = Set(minor.map(\.rule)).sorted().joined(separator: ", ")
            evidence.notes.append(
                "Not listed: \(Grouped.many(minor.count, "minor finding")) (\(rules)). "
                    + "A target of up to \(Self.smallTargetFiles) files lists them.")
        }
        return evidence
    }

    /// Whether a credential looks generated, unlike the passwords that people make up for a local setup.
    private func hasGeneratedSecret(_ remark: Remark) -> Bool {
        remark.masked != nil
            && remark.file.lineBytes(remark.line).split { !Ascii.isLetter($0) && !Ascii.isDigit($0) }.contains { word in
                word.count >= 12 && word.contains(where: Ascii.isDigit) && word.contains(where: Ascii.isLetter)
            }
    }

    private func isMinor(_ remark: Remark, of lint: Lint, in project: DeployedProject, hasProduct: Bool) -> Bool {
        let rule: Rule = remark.rule.rule
        if Self.optionalRules.contains(rule.id) { return true }
        if let image = remark.image, project.publishes(image) { return true }
        // A file without any restart policy is started by hand.
        if rule.id == "compose.no-restart", !ByteSearch.contains("restart", in: remark.file.bytes) { return true }
        // Reusable workflows mostly belong to the same organisation.
        if rule.id == "ci.unpinned-action", rule.severity == .low { return true }
        // A workflow runs with the repository's permissions, whatever it is for.
        if rule.id.hasPrefix("ci."), remark.file.role == .product { return false }
        // A leaked credential or a broken file matters everywhere, except as the input of a test.
        if rule.severity <= .high, !remark.file.isTest,
            remark.rule.concern == .reliability || hasGeneratedSecret(remark)
        {
            return false
        }
        if project.isApplication, lint.developmentPaths.contains(remark.file.path) { return true }
        switch remark.file.role {
        case .test, .vendored: return true
        case .example, .documentation: if project.isApplication || hasProduct { return true }
        case .product, .generated: break
        }
        // A cluster for development or tests is still a deployment.
        guard project.isApplication || !rule.id.hasPrefix("kubernetes.") else { return false }
        let path: String = remark.file.path.dropFirst(project.prefix.count).lowercased()
        return !Self.helperWords.isDisjoint(with: path.split { !$0.isLetter && !$0.isNumber })
    }
}
