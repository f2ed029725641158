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
        id: "markdown.fence-language", severity: .low, certainty: .likely, title: "Code without a language",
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
        var findings: [Finding] = []
        let documents = sources.files.filter { $0.isMarkdown && !$0.isTest }
        let read = documents.filter { $0.bytes.count <= limits.code.markdownBytes }
        let sizes = (read.reduce(0) { $0 + $1.bytes.count }, documents.reduce(0) { $0 + $1.bytes.count })
        evidence.coverage = Coverage(examined: sizes.0, seen: sizes.1)
        guard !documents.isEmpty else { return evidence }
        let project = ProjectFolder(sources.tree)
        var links = project.map { LinkCheck(project: $0, limits: limits) }
        var counts = (links: 0, blocks: 0)
        for file in read {
            try sources.interrupt.check()
            let document = MarkdownDocument(file.bytes)
            counts = (counts.links + document.links.count, counts.blocks + document.codeBlocks.count)
            for link in document.links {
                guard let rule = links?.problem(link, in: file.path, document) else { continue }
                var finding = file.finding(rule, line: link.line, limits: limits)
                finding.evidence = "\(SecretScanner.masked(link.destination)) in: \(finding.evidence)".shortened(
                    toBytes: limits.evidenceTextBytes)
                findings.append(finding)
            }
            findings += document.codeBlocks.compactMap { block in
                guard block.isClosed else { return file.finding(Self.openFence, line: block.line, limits: limits) }
                guard block.isFenced, block.language.isEmpty, CodeText.isCode(block.code) else { return nil }
                var finding = file.finding(Self.plainFence, line: block.line + 1, limits: limits)
                finding.location.line = block.line
                return finding
            }
            if let project { findings += commands(of: document, in: file, project, limits) }
        }
        evidence.setFindings(findings, limit: limits.findingsPerTool)
        evidence.metrics = [
            Metric("documents", "Markdown documents", Double(read.count)),
            Metric("links", "links", Double(counts.links)),
            Metric("code_blocks", "code blocks", Double(counts.blocks)),
        ]
        evidence.headline =
            "\(Grouped.many(read.count, "Markdown document")) with \(Grouped.many(counts.links, "link")) and "
            + Grouped.many(counts.blocks, "code block")
        let left = documents.count - read.count
        if left > 0 { evidence.notes = ["\(Grouped.many(left, "Markdown document")) above the size limit."] }
        return evidence
    }

    private func commands(
        of document: MarkdownDocument, in file: SourceFile, _ project: ProjectFolder, _ limits: Limits
    ) -> [Finding] {
        var check = CommandCheck(project: project, limits: limits)
        // The front page speaks from its own folder, other documents from the top.
        let folder =
            FrontPage.isNamed(file.path) ? ProjectFolder.folder(of: project.absolute(file.path)) : project.target
        return document.codeBlocks.filter { $0.isClosed && CodeText.isShell($0) }.flatMap { block in
            check.problems(in: block.code, from: folder).map { problem in
                var finding = file.finding(
                    Self.command, line: block.line + problem.line - (block.isFenced ? 0 : 1), limits: limits)
                finding.title = "\(Self.command.title): \(problem.missing)"
                return finding
            }
        }
    }
}

extension SourceFile {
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
