import AnalysisKit
import JSON
import Patches
import TextEncoding

/// Turns the report of a linter or a model into findings that quote the input.
struct ImportTool: Tool {
    private static let titleBytes = 200

    let name: ToolName = "import_findings"
    let summary = "Imports findings."
    let inputSchema: JSONValue = ["type": "object"]

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        try await InternalTools.handle(arguments, in: context) { (report: LinterReport, input) in
            let read = try report.read(in: input.workspace)
            var evidence = Evidence.nothingToDo(name)
            evidence.uncheckedParts = read.errors.map { SecretScanner.masked($0) }
            var findings: [Finding] = []
            var unlocated = 0
            for (path, reported) in Dictionary(grouping: read.findings, by: \.path).sorted(by: { $0.key < $1.key }) {
                try input.interrupt.check()
                let file = Self.locate(path, in: input)
                if file == nil, !path.isEmpty { unlocated += reported.count }
                let lines = file?.text?.lines ?? []
                var seen: Set<ReportedFinding> = []
                for finding in reported where seen.insert(finding).inserted {
                    let index = max(1, finding.line) - 1
                    let quote = lines.dropFirst(index).first?.content.trimmed ?? ""
                    let shown = file.map { input.prefix + $0.path } ?? (path.isEmpty ? "." : path)
                    findings.append(
                        Self.finding(
                            finding, at: Location(path: shown, line: index + 1), quote: quote,
                            isMasked: file?.text?.maskedLines.contains(index) == true, limits: input.limits))
                }
            }
            if unlocated > 0 {
                evidence.notes = ["The input lacks the files of \(Grouped.many(unlocated, "imported finding"))."]
            }
            evidence.setFindings(findings, limit: input.limits.findingsPerTool)
            return evidence
        }
    }

    /// An absolute path is that of another checkout, so its longest ending that names a file is used.
    private static func locate(_ path: String, in input: InputFiles) -> ReadQuery.File? {
        let path = path.removingPrefix(Sandbox.workingDirectory + "/")
        let names = PatchPath.components(path)
        let isAbsolute = path.hasPrefix("/") || names.first?.hasSuffix(":") == true
        for candidate in [path] + (isAbsolute ? names.indices.map { names[$0...].joined(separator: "/") } : []) {
            if let file = try? ReadQuery.read(candidate, in: input), file.text != nil { return file }
        }
        return nil
    }

    private static func finding(
        _ reported: ReportedFinding, at location: Location, quote: String, isMasked: Bool, limits: Limits
    ) -> Finding {
        // A linter reads the real line, and its message may repeat the secret without the name that reveals it.
        let hidesMessage = isMasked && reported.rule != Finding.modelRule
        func text(_ text: String, limit: Int = limits.recommendationBytes) -> String {
            hidesMessage ? "" : SecretScanner.masked(text).shortened(toBytes: limit)
        }
        let rule = reported.rule.printable.filter { !$0.isWhitespace }.shortened(toBytes: titleBytes)
        return Finding(
            id: "", rule: rule, severity: reported.severity, certainty: reported.certainty,
            title: hidesMessage ? "\(rule) on a masked line" : text(reported.title, limit: titleBytes),
            description: text(reported.description), location: location,
            evidence: quote.shortened(toBytes: limits.evidenceTextBytes), remediation: text(reported.remediation),
            cwe: reported.cwe)
    }
}
