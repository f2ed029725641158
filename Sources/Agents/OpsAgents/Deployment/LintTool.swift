import AgentRuntime
import AnalysisKit

/// A linter over the files of one kind: finds them among the sources, reads them, and remarks on them.
///
/// Other agents may run it for some concerns only: `DockerfileTool(concerns: [.security])`.
protocol LintTool: SourceTool {
    /// The files that it reads, as its name has them.
    static var subject: String { get }
    var concerns: Set<DeploymentConcern> { get }
    /// Blocks; asks the interrupt between files.
    func lint(_ sources: Sources) throws(AgentError) -> Lint
}

/// What a linter has read and what it has to say.
struct Lint {
    var remarks: [Remark] = []
    /// In bytes of the files of its kind.
    var coverage = Coverage(examined: 0, seen: 0)
    /// What was read, in words: `2 Dockerfiles`.
    var subject = ""
    var notes: [String] = []
    var uncheckedParts: [String] = []
    /// The files whose content shows that they set up a developer's machine.
    var developmentPaths: Set<String> = []

    mutating func countRead(_ file: SourceFile) {
        coverage.seen += file.size
        coverage.examined += file.size
    }

    mutating func countUnread(_ file: SourceFile, reason: String) {
        coverage.seen += file.size
        uncheckedParts.append("\(file.path) (\(reason))")
    }

    mutating func countMalformed(_ remark: Remark) {
        countUnread(remark.file, reason: "parsing failed at line \(remark.line)")
    }
}

extension LintTool {
    /// `dockerfiles`, or `dockerfiles_security`: a process for tools knows them by name only.
    var name: ToolName {
        let all = DeploymentConcern.allCases
        let some = concerns.count == all.count ? [] : all.filter(concerns.contains).map(\.rawValue)
        return ToolName(rawValue: ([Self.subject] + some).joined(separator: "_"))
    }

    public func examine(_ sources: Sources) throws(AgentError) -> Evidence {
        evidence(of: try lint(sources), in: sources) { $0 }
    }

    /// - Parameter listed: chooses the findings to list. The headline and the metric count all.
    func evidence(of lint: Lint, in sources: Sources, listed: ([Finding]) -> [Finding]) -> Evidence {
        var evidence = Evidence(tool: name, headline: "", coverage: lint.coverage)
        evidence.notes = lint.notes
        evidence.uncheckedParts = lint.uncheckedParts
        guard lint.coverage.seen > 0 else { return evidence }

        var masked: [Remark.Place: String] = [:]
        for remark in lint.remarks { masked[remark.place] = masked[remark.place] ?? remark.masked }
        var seen: Set<String> = []
        var findings: [Finding] = []
        for remark in lint.remarks where concerns.contains(remark.rule.concern) {
            // What an alias repeats stands in the file once.
            let text = remark.masked ?? masked[remark.place]
            let key = "\(remark.rule.rule.id)\u{0}\(remark.file.path)\u{0}\(remark.line)\u{0}\(text ?? "")"
            guard seen.insert(key).inserted else { continue }
            findings.append(remark.finding(evidence: text, limits: sources.limits))
        }
        evidence.setFindings(listed(findings), limit: sources.limits.findingsPerTool)
        evidence.metrics = [Metric("\(name)_findings", "findings in \(lint.subject)", Double(findings.count))]
        evidence.headline =
            "\(lint.subject), \(findings.isEmpty ? "no finding" : Grouped.many(findings.count, "finding"))"
        return evidence
    }
}
