import AnalysisKit
import Patches

/// Pairs the findings from before and after a patch. Fingerprints alone cannot: they change with any edit to the line,
/// and identical lines exchange them.
struct FindingComparison {
    private(set) var removed: [Finding] = []
    private(set) var added: [Finding] = []
    /// Findings that remain with another title, such as another number of folded repeats.
    private(set) var changed: [Finding] = []

    init(before: [Finding], after: [Finding], patch: Patch) {
        var unpaired = Dictionary(grouping: after) { [$0.rule, $0.location.path] }
        func pair(_ old: Finding, where isSame: (Finding) -> Bool) -> Bool {
            let key = [old.rule, old.location.path]
            guard let index = unpaired[key]?.firstIndex(where: isSame), let new = unpaired[key]?.remove(at: index)
            else {
                return false
            }
            if new.title != old.title { changed.append(new) }
            return true
        }
        var rest = before
        for needsTitle in [true, false] {
            rest = rest.filter { old in
                let line = old.location.line
                let lines = patch[old.location.path]?.newLines(ofLine: line) ?? line..<line + 1
                return !pair(old) { lines.contains($0.location.line) && (!needsTitle || $0.title == old.title) }
            }
        }
        rest = rest.filter { old in !pair(old) { $0.evidence == old.evidence } }
        added = Finding.ranked(unpaired.values.flatMap(\.self))
        // A linter reports nothing else about a file that it cannot parse.
        let broken = Set(added.filter { $0.rule.contains("syntax") || $0.rule.contains("SC107") }.map(\.location.path))
        removed = Finding.ranked(rest.filter { !broken.contains($0.location.path) })
    }
}
