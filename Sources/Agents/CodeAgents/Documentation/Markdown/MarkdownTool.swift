import AgentRuntime
import AnalysisKit

/// Reads every Markdown document and checks what a reader would run into: dead links, code that is shown as text, and
/// commands that cannot work in this project.
struct MarkdownTool: SourceTool {
    let name: ToolName = "documents"
    let summary = "Finds dead links, broken code fences and commands that name missing files in Markdown documents."

    private static let openFence = Rule(
        id: "markdown.open-fence", severity: .medium, certainty: .measured, title: "Code fence that is never closed",
        description: "The text after it is rendered as code, up to the next fence or the end of the document.",
        remediation: "Close every code fence with a line of the same marks.")
    private static let plainFence = Rule(
        id: "markdown.fence-language", severity: .info, certainty: .likely, title: "Code without a language",
        description: "Code without a language tag gets no syntax highlighting, and tools skip it.",
        remediation: "Add the language after the opening fence, such as sh or json.")
    private static let command = Rule(
        id: "markdown.command", severity: .medium, certainty: .likely, title: "Command that cannot work here",
        description: "Readers copy commands verbatim, and this one fails.",
        remediation:
            "Try the commands of the documentation in a fresh copy of the project, and correct those that fail.")

    func examine(_ sources: Sources) throws(AgentError) -> Evidence {
        let limits = sources.limits
        var evidence = sources.evidence(name)
        var findings = FindingCollector(sources)
        let documents = sources.files.filter(\.isDocument)
        let read = documents.filter { $0.size <= limits.code.markdownBytes }
        let sizes = (read.reduce(0) { $0 + $1.size }, documents.reduce(0) { $0 + $1.size })
        evidence.coverage = Coverage(examined: sizes.0, seen: sizes.1)
        let others = sources.files.count { file in
            file.role == .documentation && [".rst", ".mdx", ".adoc"].contains(where: { file.path.hasSuffix($0) })
        }
        if others > 0 {
            evidence.uncheckedParts = ["\(Grouped.many(others, "document")) in reStructuredText, MDX or AsciiDoc"]
        }
        guard !documents.isEmpty else { return evidence }
        let project = ProjectFolder(sources.tree)
        if project == nil { evidence.uncheckedParts.append("links to files, and commands (the target is an archive)") }
        var links = project.map { LinkCheck(project: $0, limits: limits) }
        let scope = ReviewScope(sources.tree)
        var counts = (links: 0, blocks: 0)
        for file in read {
            try sources.interrupt.check()
            let document = MarkdownDocument(file.bytes)
            counts = (counts.links + document.links.count, counts.blocks + document.codeBlocks.count)
            let broken = document.links.compactMap { link in
                links?.problem(link, in: file.path, document).map { (link: link, rule: $0) }
            }
            let isRead = !file.isHistory && !isBoilerplate(scope.relativePath(of: file))
            for (link, rule) in broken {
                var finding = file.finding(rule, line: link.line, limits: limits)
                finding.evidence = "\(SecretScanner.masked(link.destination)) in: \(finding.evidence)".shortened(
                    toBytes: limits.evidenceTextBytes)
                // Many dead links in one document mostly have one cause, such as a move.
                let group = broken.count > 3 ? file.path : link.destination
                findings.add(isRead ? finding.severity : .info, finding, in: file, group: group)
            }
            for block in document.codeBlocks {
                if !block.isClosed {
                    findings.add(
                        isRead ? Self.openFence.severity : .info,
                        file.finding(Self.openFence, line: block.line, limits: limits), in: file, group: file.path)
                } else if block.isFenced, block.language.isEmpty, CodeText.isCode(block.code) {
                    var finding = file.finding(Self.plainFence, line: block.line + 1, limits: limits)
                    finding.location.line = block.line
                    findings.add(finding)
                }
            }
            guard let project, isRead else { continue }
            for finding in commands(of: document, in: file, project, limits) {
                findings.add(finding.severity, finding, in: file, group: finding.title)
            }
        }
        findings.store(in: &evidence, info: "code without a language, and links and commands that may work elsewhere")
        evidence.metrics = [
            Metric("documents", "Markdown documents", Double(read.count)),
            Metric("links", "links", Double(counts.links)),
            Metric("code_blocks", "code blocks", Double(counts.blocks)),
        ]
        evidence.headline =
            "\(Grouped.many(read.count, "Markdown document")) with \(Grouped.many(counts.links, "link")) and "
            + Grouped.many(counts.blocks, "code block")
        let left = documents.count - read.count
        if left > 0 {
            evidence.uncheckedParts.append("\(Grouped.many(left, "Markdown document")) above the size limit")
        }
        return evidence
    }

    /// A template, or a text for a tool in a hidden directory. Its links are meant for another place.
    private func isBoilerplate(_ path: Substring) -> Bool {
        let parts = path.lowercased().split(separator: "/")
        let isHidden = parts.dropLast().contains { $0.hasPrefix(".") } && parts.dropLast() != [".github"]
        return isHidden || parts.last?.hasSuffix("template.md") == true
    }

    private func commands(
        of document: MarkdownDocument, in file: SourceFile, _ project: ProjectFolder, _ limits: Limits
    ) -> [Finding] {
        let folder = ProjectFolder.folder(of: project.absolute(file.path))
        var check = CommandCheck(
            project: project, starts: ProjectFolder.directories(from: folder, to: project.top), limits: limits)
        return document.codeBlocks.filter { $0.isClosed && CodeText.isShell($0) }.flatMap { block in
            check.problems(in: block.code).map { problem in
                var finding = file.finding(
                    Self.command, line: block.line + problem.line - (block.isFenced ? 0 : 1), limits: limits)
                finding.title = "\(Self.command.title): \(problem.missing)"
                if !isAboutProject(problem, in: file, document, project) { finding.severity = .info }
                return finding
            }
        }
    }

    /// False where a command more likely runs in the reader's own project, as in a tutorial.
    private func isAboutProject(
        _ problem: CommandCheck.Problem, in file: SourceFile, _ document: MarkdownDocument, _ project: ProjectFolder
    ) -> Bool {
        let isForContributors = FrontPage.isNamed(file.path) || file.isForContributors
        guard let path = problem.path else { return isForContributors }
        let parts = path.split(separator: "/").filter { $0 != "." }
        let isPlaceholder = parts.contains { part in
            ["my", "your", "path", "example", "foo", "some"].contains(where: { part.lowercased().hasPrefix($0) })
        }
        guard !isPlaceholder else { return false }
        guard parts.count > 1 else { return document.codeBlocks.contains { $0.code.contains("git clone") } }
        let directory = parts.dropLast().joined(separator: "/")
        return isForContributors
            || (parts[0] != "src" && project.presence(of: directory, from: project.top) == .present)
    }
}

extension SourceFile {
    /// A Markdown document of the project itself.
    var isDocument: Bool { isMarkdown && !isTest && role != .vendored && role != .generated }

    /// A guide for those who work on the project, rather than for its users.
    var isForContributors: Bool {
        ["contribut", "develop", "build", "hacking", "releas", "agents.", "claude.", "architecture"]
            .contains(where: { fileName.lowercased().hasPrefix($0) })
    }

    /// A record of past releases, whose links and commands were right at the time.
    var isHistory: Bool {
        ["changelog", "changes", "history", "news", "release-notes", "release_notes", "releasenotes"]
            .contains(where: { fileName.lowercased().hasPrefix($0) })
    }

    /// Written in Markdown, by its ending.
    var isMarkdown: Bool {
        let name = path.lowercased()
        return name.hasSuffix(".md") || name.hasSuffix(".markdown")
    }

    /// A finding of `rule` at a line, counted from 1.
    func finding(_ rule: Rule, line: Int, limits: Limits) -> Finding {
        let known = min(max(1, line), max(1, lineStarts.count))
        return finding(rule, at: lineStarts.isEmpty ? 0 : Int(lineStarts[known - 1]), limits: limits)
    }
}
