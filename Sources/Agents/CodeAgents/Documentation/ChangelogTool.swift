import AgentRuntime
import AnalysisKit

/// Writes a changelog from the git history, and tells where the one that exists has fallen behind.
struct ChangelogTool: SourceTool {
    let name: ToolName = "changelog"
    let summary = "Writes a changelog from the git history, grouped by version and kind of change."

    private static let behind = Rule(
        id: "changelog.behind", severity: .low, certainty: .measured, title: "The changelog lacks the newest version",
        description: "Users read the changelog before they upgrade, and it does not describe this version.",
        remediation: "Add each version to the changelog when it is tagged; the generated one is a starting point.")

    func examine(_ sources: Sources) throws(AgentError) -> Evidence {
        var evidence = Evidence(tool: name, headline: "", coverage: Coverage(examined: 0, seen: 0))
        guard let path = sources.tree.path, let top = GitLog.workTree(of: path), let program = ToolProgram.git else {
            evidence.uncheckedParts = [
                "the changelog (there is no git history to compare it with or to write one from)"
            ]
            return evidence
        }
        let limits = sources.limits
        let below = path.real == top ? "." : String(path.real.dropFirst(top.count + 1))
        let history = try ReleaseHistory.read(
            top: top, path: below, program: program, limits: limits, interrupt: sources.interrupt)
        let commits = history.releases.reduce(0) { $0 + $1.commits.count }
        guard commits > 0 else { return evidence }
        evidence.coverage = Coverage(examined: commits, seen: commits)
        let changelog = Changelog(history)
        guard !changelog.isEmpty else { return evidence }
        evidence.artifacts = [
            Artifact(
                "CHANGELOG.md", mediaType: "text/markdown",
                content: changelog.markdown(limit: limits.code.changelogBytes))
        ]
        let versions = history.releases.compactMap(\.version)
        evidence.metrics = [Metric("versions", "tagged versions", Double(versions.count))]
        evidence.headline =
            "changelog of \(Grouped.many(commits, "commit")) written"
            + (versions.isEmpty ? "" : ", \(Grouped.many(versions.count, "version"))")
        if history.isCut {
            evidence.notes = ["The git history was truncated at its size limit; older versions are missing."]
        }
        if let version = versions.first, let file = Self.changelog(in: sources) {
            let number = version.drop { !$0.isNumber }
            if !ByteSearch.contains(String(number), in: file.bytes) {
                var finding = file.finding(Self.behind, line: 1, limits: limits)
                finding.evidence = "the newest tag is \(version)"
                evidence.setFindings([finding], limit: 1)
            }
        }
        return evidence
    }

    private static func changelog(in sources: Sources) -> SourceFile? {
        let folder = sources.tree.path?.shown ?? "."
        return ["CHANGELOG.md", "CHANGES.md", "HISTORY.md", "NEWS.md"].lazy.compactMap { name in
            let path = folder == "." ? name : "\(folder)/\(name)"
            return sources.files.first { $0.path == path }
        }.first
    }
}
