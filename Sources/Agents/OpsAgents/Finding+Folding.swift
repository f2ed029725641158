import AgentRuntime
import AnalysisKit

extension Finding {
    /// Folds the findings of each rule into the first one. Files of different roles are kept apart.
    /// Suppressed findings stay separate, so that they are counted and take no others with them.
    static func folded(
        _ findings: [Finding], in tree: SourceTree?, where isFolded: (Finding) -> Bool
    ) -> [Finding] {
        let paths: Set<String> = Set(findings.map(\.location.path))
        let all: [SourceFile] = tree?.files ?? []
        let files: [String: SourceFile] = Dictionary(all.filter { paths.contains($0.path) }.map { ($0.path, $0) }) {
            $1
        }
        let prefix: String = tree?.rootPrefix ?? ""
        let ignoreFile: IgnoreFile = IgnoreFile(all.first { $0.path == prefix + IgnoreFile.name }?.bytes ?? [])
        var separate: [Finding] = []
        var groups: [String: [Finding]] = [:]
        for finding in findings {
            let file: SourceFile? = files[finding.location.path]
            if !isFolded(finding) || file?.suppresses(finding.rule, atLine: finding.location.line) == true
                || ignoreFile.ignores(finding, at: String(finding.location.path.dropFirst(prefix.count)))
            {
                separate.append(finding)
            } else {
                groups["\(finding.rule) \(file?.role ?? .product)", default: []].append(finding)
            }
        }
        return separate
            + groups.sorted { $0.key < $1.key }.map { _, group in
                let sorted: [Finding] = bySeverity(group)
                // Rules that a server has loaded have no lines, and their evidence starts with their name.
                let places: [String] = sorted.dropFirst().map { other in
                    tree == nil ? String(other.evidence.prefix { $0 != " " }.dropLast()) : other.location.description
                }
                return sorted[0].folding(places.count, at: places)
            }
    }
}

extension SourceTree {
    /// What the paths of the files start with: empty, or with a trailing slash.
    var rootPrefix: String {
        guard let shown = path?.shown else { return wrapper }
        guard files.first?.path == shown else { return shown == "." ? "" : shown + "/" }
        return shown.lastIndex(of: "/").map { String(shown[...$0]) } ?? ""
    }
}
