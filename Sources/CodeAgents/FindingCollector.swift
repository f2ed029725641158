public import AgentRuntime
public import AnalysisKit
import JSON

/// Collects the findings of one tool in bounded memory, and holds back informational ones unless they are wanted.
public struct FindingCollector {
    /// Whether findings of severity `info` are listed, or only counted.
    let includesInfo: Bool
    private let limit: Int
    private var findings: [Finding] = []
    private var dropped: [Severity: Int] = [:]
    private var heldBack = 0
    /// All findings that were added, listed or not.
    public private(set) var count = 0

    /// The agent parameter that lists informational findings.
    public static let parameter = ParameterDeclaration(
        "include_info", .flag,
        "whether to list informational findings, such as TODO comments; by default only for small targets")

    public init(_ sources: Sources) {
        includesInfo =
            sources.arguments[Self.parameter.name]?.boolValue
            ?? (sources.files.count <= sources.limits.code.smallTargetFiles)
        limit = sources.limits.findingsPerTool
    }

    /// - Parameter finding: evaluated only if it is listed, because quoting evidence is the expensive part.
    public mutating func add(_ severity: Severity, _ finding: @autoclosure () -> Finding) {
        count += 1
        guard includesInfo || severity != .info else {
            heldBack += 1
            return
        }
        var finding = finding()
        finding.severity = severity
        findings.append(finding)
        guard findings.count / 2 > limit else { return }
        findings = Finding.bySeverity(findings)
        for finding in findings.dropFirst(limit) { dropped[finding.severity, default: 0] += 1 }
        findings.removeLast(findings.count - limit)
    }

    public mutating func add(_ finding: Finding) { add(finding.severity, finding) }

    /// - Parameter kind: what the informational findings of this tool are, for the note that counts them.
    public func store(in evidence: inout Evidence, info kind: String) {
        evidence.setFindings(findings, limit: limit)
        evidence.omitted.merge(dropped, uniquingKeysWith: +)
        guard heldBack > 0 else { return }
        evidence.notes.append(
            "Not listed without \(Self.parameter.name): \(Grouped.many(heldBack, "informational finding")) (\(kind)).")
    }
}
