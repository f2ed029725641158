import AgentRuntime
import AnalysisKit

/// A changelog in the form of Keep a Changelog, from the commits of each version.
struct Changelog {
    /// More of them nobody reads; the newest are shown.
    private static let linesOfOneKind = 25

    private var sections: [String] = []

    init(_ history: ReleaseHistory) {
        for release in history.releases {
            let section = section(release)
            if !section.isEmpty { sections.append(section) }
        }
    }

    /// The newest versions, as many as `limit` bytes hold. One that is longer alone is cut at a line.
    func markdown(limit: Int) -> String {
        var text = "# Changelog\n"
        var shown = 0
        for section in sections {
            let room = limit - text.utf8.count - 80
            guard section.utf8.count <= room || shown == 0 else { break }
            text += section.shortened(toBytes: room, atLine: true)
            shown += 1
        }
        let left = sections.count - shown
        return left == 0 ? text : text + "\n\(Grouped.many(left, "older version")) had no room here.\n"
    }

    var isEmpty: Bool { sections.isEmpty }

    private func section(_ release: ReleaseHistory.Release) -> String {
        let commits = Self.withoutReverted(release.commits)
        var groups: [ChangeKind: [String]] = [:]
        var silent = 0
        for change in commits.compactMap({ Change($0) }) {
            guard let kind = change.kind else {
                silent += 1
                continue
            }
            let text = SafeMarkdown.prose(SecretScanner.masked(change.text).shortened(toBytes: 200))
            let line = "- \(change.isBreaking ? "**Breaking:** " : "")\(text)"
            if groups[kind]?.contains(line) != true { groups[kind, default: []].append(line) }
        }
        guard !groups.isEmpty || silent > 0 else { return "" }
        let name = release.version.map { "[\(Self.number($0))] - \(Day.text(release.time))" } ?? "[Unreleased]"
        var text = "\n## \(name)\n"
        for kind in ChangeKind.allCases {
            guard let lines = groups[kind] else { continue }
            let left = lines.count - Self.linesOfOneKind
            let shown = lines.prefix(Self.linesOfOneKind) + (left > 0 ? ["- and \(Grouped.count(left)) more"] : [])
            text += "\n### \(kind.rawValue)\n\n\(shown.joined(separator: "\n"))\n"
        }
        if silent > 0 { text += "\n\(Grouped.many(silent, "more change")) to tests, documentation and tools.\n" }
        return text
    }

    /// `v1.2.0` as `1.2.0`; other names of tags stay.
    private static func number(_ tag: String) -> String {
        tag.hasPrefix("v") && tag.dropFirst().first?.isNumber == true ? String(tag.dropFirst()) : tag
    }

    /// A commit and the one that takes it back in the same version are no change.
    private static func withoutReverted(_ commits: [ReleaseHistory.Commit]) -> [ReleaseHistory.Commit] {
        var gone: Set<Int> = []
        for (place, commit) in commits.enumerated() where commit.subject.hasPrefix("Revert \"") && !gone.contains(place)
        {
            let subject = commit.subject.dropFirst("Revert \"".count).dropLast()
            guard let taken = commits.indices.dropFirst(place + 1).first(where: { commits[$0].subject == subject })
            else { continue }
            gone.formUnion([place, taken])
        }
        return commits.enumerated().filter { !gone.contains($0.offset) }.map(\.element)
    }
}
