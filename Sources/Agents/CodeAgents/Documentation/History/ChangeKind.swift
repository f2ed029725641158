import AgentRuntime
import AnalysisKit
import TextEncoding

/// The headings of a changelog, in the order and words of Keep a Changelog 1.1.
enum ChangeKind: String, CaseIterable {
    case added = "Added"
    case changed = "Changed"
    case deprecated = "Deprecated"
    case removed = "Removed"
    case fixed = "Fixed"
    case security = "Security"
}

/// One line of a changelog.
struct Change {
    /// Nil for what users of the project do not notice: tests, formatting, the tools of its developers.
    var kind: ChangeKind?
    var text: String
    var isBreaking = false

    private static let conventional: [String: ChangeKind?] = [
        "feat": .added, "feature": .added, "fix": .fixed, "bugfix": .fixed, "hotfix": .fixed, "perf": .changed,
        "refactor": nil, "docs": nil, "doc": nil, "test": nil, "tests": nil,
        "ci": nil, "build": nil, "chore": nil, "style": nil, "revert": .changed,
        "security": .security, "deprecate": .deprecated, "remove": .removed,
    ]

    private static let verbs: [(ChangeKind, Set<String>)] = [
        (
            .added,
            [
                "add", "adds", "added", "introduce", "implement", "implements", "support", "allow", "create", "new",
                "provide",
            ]
        ),
        (.fixed, ["fix", "fixes", "fixed", "correct", "repair", "resolve", "resolves", "prevent", "avoid", "handle"]),
        (.removed, ["remove", "removes", "removed", "drop", "drops", "delete", "deletes"]),
        (.deprecated, ["deprecate", "deprecates", "deprecated"]),
    ]
    private static let silent: Set<String> = [
        "test", "tests", "testing", "ci", "typo", "typos", "lint", "format", "formatting", "readme", "docs",
        "documentation",
        "wip", "cleanup", "bump", "release", "version", "prepare", "fixup!", "squash!", "merge",
    ]

    /// Reads a commit by the rules of Conventional Commits, else by its first word; nil for one that only joins others.
    init?(_ commit: ReleaseHistory.Commit) {
        var subject = commit.subject.trimmed
        if commit.parents.count > 1 || subject.hasPrefix("Merge ") || subject.isEmpty { return nil }
        isBreaking = commit.body.contains("BREAKING CHANGE")
        if let (head, rest) = subject.halves(at: ":"), let (name, scope, isMarked) = Self.prefix(head),
            !rest.trimmed.isEmpty,
            let known = Self.conventional[name]
        {
            kind = known
            isBreaking = isBreaking || isMarked
            subject = rest.trimmed
            if !scope.isEmpty { subject = "\(scope): \(subject)" }
        } else {
            let first = subject.prefix { $0 != " " && $0 != ":" }.lowercased()
            kind = Self.silent.contains(first) ? nil : Self.verbs.first { $0.1.contains(first) }?.0 ?? .changed
        }
        let lowercased = subject.lowercased()
        if lowercased.contains("cve-") || lowercased.contains("vulnerab") { kind = .security }
        if isBreaking, kind == nil { kind = .changed }
        if subject.hasSuffix(".") { subject.removeLast() }
        text = subject.capitalisedFirst
    }

    /// `feat(parser)!` as its parts.
    private static func prefix(_ head: String) -> (name: String, scope: String, isMarked: Bool)? {
        let isMarked = head.hasSuffix("!")
        let plain = isMarked ? String(head.dropLast()) : head
        guard let (name, rest) = plain.halves(at: "(") else { return (plain.lowercased(), "", isMarked) }
        guard rest.hasSuffix(")") else { return nil }
        return (name.lowercased(), String(rest.dropLast()), isMarked)
    }
}
