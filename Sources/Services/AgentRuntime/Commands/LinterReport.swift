import AnalysisKit
import TextEncoding

/// A finding of a linter or a model, before it is compared with the input. Its JSON is a stored format.
struct ReportedFinding: Sendable, Codable, Hashable {
    var rule: String
    var severity: Severity
    var certainty = Certainty.likely
    var title: String
    var description = ""
    var remediation = ""
    var path: String
    var line: Int
    var cwe: String?
}

/// Findings in one of the formats that can be imported.
enum LinterReport: Sendable, Codable {
    case sarif(String)
    case sarifFile(path: String)
    case gcc(String, tool: String)
    case parsed([ReportedFinding])

    private static let fileBytes = 64 << 20

    /// Blocks.
    func read(in workspace: Workspace) throws -> (findings: [ReportedFinding], errors: [String]) {
        switch self {
        case .parsed(let findings): return (findings, [])
        case .sarif(let text): return try SARIFRun.read(Array(text.utf8))
        case .sarifFile(let path):
            return try SARIFRun.read(TextContent.decode(workspace.read(path, limit: Self.fileBytes)) ?? [])
        case .gcc(let text, let tool):
            return (text.split(whereSeparator: \.isNewline).compactMap { Self.finding(in: $0, of: tool) }, [])
        }
    }

    private static func finding(in line: Substring, of tool: String) -> ReportedFinding? {
        var fields = line.split(separator: ":", omittingEmptySubsequences: false)[...]
        guard let path = fields.popFirst(), let number = fields.popFirst().flatMap({ Int($0) }) else { return nil }
        fields = fields.drop { Int($0) != nil }
        let severity = fields.first.flatMap { LinterSeverity.ofLevel[$0.trimmed] }
        var message = fields.dropFirst(severity == nil ? 0 : 1).joined(separator: ":").trimmed
        var rule = "\(tool).finding"
        if message.hasSuffix("]"), let start = message.lastIndex(of: "[") {
            rule = "\(tool).\(message[start...].dropFirst().dropLast())"
            message = message[..<start].trimmed
        }
        return ReportedFinding(
            rule: rule, severity: LinterSeverity.of(rule, reported: severity ?? .medium), title: message,
            path: String(path), line: number)
    }
}
