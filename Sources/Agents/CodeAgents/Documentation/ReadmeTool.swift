import AgentRuntime
import AnalysisKit

/// Whether a project has a front page, and whether it says what newcomers look for.
struct ReadmeTool: SourceTool {
    let name: ToolName = "readme"
    let summary =
        "Checks that the README says what the project is, how to start, how to use it, and under which licence."

    private static let missing = Rule(
        id: "readme.missing", severity: .medium, certainty: .measured, title: "The project has no README",
        description: "It is the first, and often the only page that anyone reads.",
        remediation: "Write a README: what the project is, how to start it, one example, the licence.")
    private static let introduction = Rule(
        id: "readme.introduction", severity: .medium, certainty: .measured,
        title: "The README does not say what the project is",
        description:
            "No text follows the title before the first section, so new users cannot tell what the project is for.",
        remediation: "Begin the README with two sentences: what the project does, and for whom.")
    private static let start = Rule(
        id: "readme.start", severity: .low, certainty: .likely, title: "The README does not say how to start",
        description: "There is neither a section on installing or building nor a command.",
        remediation: "Add the commands that install and run the project to the README.")
    private static let usage = Rule(
        id: "readme.usage", severity: .low, certainty: .likely, title: "The README shows no use of the project",
        description: "There is neither a section on usage nor an example.",
        remediation: "Show the most frequent use of the project in the README, with its result.")
    private static let licence = Rule(
        id: "readme.licence", severity: .low, certainty: .likely,
        title: "The project does not state its licence",
        description: "Without a licence, others may not use, modify or distribute the code.",
        remediation: "Add a LICENSE file, and name it in the README.")

    func examine(_ sources: Sources) throws(AgentError) -> Evidence {
        var evidence = Evidence(tool: name, headline: "", coverage: Coverage(examined: 0, seen: 0))
        let prefix = sources.tree.folderPrefix
        let top = sources.tree.topFiles
        let pages = sources.files.filter { file in
            let folder = file.path.dropFirst(prefix.count).split(separator: "/").dropLast()
            return FrontPage.isNamed(file.path) && file.path.hasPrefix(prefix)
                && [[], [".github"], ["docs"]].contains(Array(folder))
        }
        // The README at the top is the front page, in whatever format.
        let atTop = pages.filter { !$0.path.dropFirst(prefix.count).contains("/") }
        guard let page = (atTop.isEmpty ? pages : atTop).first(where: \.isMarkdown) else {
            if let other = pages.first {
                evidence.uncheckedParts = ["the content of \(other.path) (it is not Markdown)"]
            }
            // A README that is a symbolic link was not read.
            let project = ProjectFolder(sources.tree)
            if let project, project.presence(of: "README.md", from: project.target) == .present { return evidence }
            guard sources.tree.manifest != nil, pages.isEmpty, let first = top.first else { return evidence }
            evidence.coverage = Coverage(examined: 1, seen: 1)
            var finding = first.finding(Self.missing, line: 1, limits: sources.limits)
            finding.location = Location(path: sources.tree.name, line: 1)
            finding.evidence = "no README among \(Grouped.many(top.count, "file"))"
            evidence.setFindings([finding], limit: 1)
            evidence.headline = "the project has no README"
            return evidence
        }
        evidence.coverage = Coverage(examined: page.bytes.count, seen: page.bytes.count)
        let frontPage = FrontPage(page, limits: sources.limits)
        let isLicensed =
            sources.tree.isFile || frontPage.namesLicence
            || top.contains { file in
                let name = file.path.dropFirst(prefix.count).lowercased()
                return ["license", "licence", "copying"].contains { name.contains($0) }
            }
        let parts: [(rule: Rule, isThere: Bool)] = [
            (Self.introduction, frontPage.hasIntroduction), (Self.start, frontPage.tellsHowToStart),
            (Self.usage, frontPage.showsUsage), (Self.licence, isLicensed),
        ]
        let findings = parts.filter { !$0.isThere }.map { part in
            var finding = page.finding(part.rule, line: 1, limits: sources.limits)
            let headings = frontPage.document.headings.map(\.text).joined(separator: ", ")
            finding.evidence = SecretScanner.masked("headings: \(headings.isEmpty ? "none" : headings)")
                .shortened(toBytes: sources.limits.evidenceTextBytes)
            return finding
        }
        evidence.setFindings(findings, limit: sources.limits.findingsPerTool)
        evidence.headline =
            "\(page.path) has \(parts.count - findings.count) of the \(parts.count) expected parts"
        return evidence
    }
}
