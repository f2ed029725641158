public import AgentRuntime
public import AnalysisKit
import JSON

/// Collects the findings of one tool in bounded memory. Unless all findings are wanted, it holds back informational
/// ones and folds repeats.
public struct FindingCollector {
    /// Findings that one change would resolve, of which only the first is listed.
    private struct Group {
        var first: Finding
        var repeats = 0
        var places: [Location] = []

        var finding: Finding { first.folding(repeats, at: places.map(\.description)) }
    }

    /// Whether every finding is listed, including repeats and those of severity `info`.
    let includesInfo: Bool
    private let limit: Int
    private let prefix: String
    private let ignoreFile: IgnoreFile
    private var findings: [Finding] = []
    private var groups: [String: Group] = [:]
    private var dropped: [Severity: Int] = [:]
    private var heldBack = 0
    /// All findings that were added, listed or not.
    public private(set) var count = 0

    private static let placesPerGroup = 5

    /// The agent parameter that lists informational findings.
    public static let parameter = ParameterDeclaration(
        "include_info", .flag,
        "whether to list informational findings, such as TODO comments; by default only for small targets")

    public init(_ sources: Sources) {
        includesInfo =
            sources.arguments[Self.parameter.name]?.boolValue
            ?? sources.isSmall
        limit = sources.limits.findingsPerTool
        prefix = sources.tree.folderPrefix
        let path = prefix + IgnoreFile.name
        ignoreFile = IgnoreFile(sources.files.first { $0.path == path }?.bytes ?? [])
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

    /// Adds a finding that is folded with the others of its rule and group into the first of the most severe.
    /// High and critical findings are always listed one by one.
    public mutating func add(
        _ severity: Severity, _ finding: @autoclosure () -> Finding, in file: SourceFile, group: String
    ) {
        guard !includesInfo, [.medium, .low].contains(severity), groups.count < limit else {
            return add(severity, finding())
        }
        var finding = finding()
        finding.severity = severity
        // A finding that will be suppressed must not take others with it.
        guard !isSuppressed(finding, in: file) else { return add(finding) }
        count += 1
        let key = "\(finding.rule) \(group)"
        guard var known = groups[key] else {
            groups[key] = Group(first: finding)
            return
        }
        if severity < known.first.severity { swap(&known.first, &finding) }
        known.repeats += 1
        if known.places.count < Self.placesPerGroup { known.places.append(finding.location) }
        groups[key] = known
    }

    /// Whether a comment or the ignore file will remove the finding from the report.
    public func isSuppressed(_ finding: Finding, in file: SourceFile) -> Bool {
        file.suppresses(finding.rule, atLine: finding.location.line)
            || ignoreFile.ignores(finding, at: String(file.path.dropFirst(prefix.count)))
    }

    /// - Parameter kind: what the informational findings of this tool are, for the note that counts them.
    public func store(in evidence: inout Evidence, info kind: String) {
        evidence.setFindings(findings + groups.sorted { $0.key < $1.key }.map(\.value.finding), limit: limit)
        evidence.omitted.merge(dropped, uniquingKeysWith: +)
        guard heldBack > 0 else { return }
        evidence.notes.append(
            "Not listed without \(Self.parameter.name): \(Grouped.many(heldBack, "informational finding")) (\(kind)).")
    }
}

extension Sources {
    /// Whether the target has so few files that minor findings do not bury the others.
    var isSmall: Bool { files.count <= limits.code.smallTargetFiles }
}
