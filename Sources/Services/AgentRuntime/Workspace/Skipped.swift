import AnalysisKit

/// What a walk did not read, and why. Part of every report: a count that is not shown reads as "all clean".
public struct Skipped: Sendable, Hashable {
    private var groups: [SkipReason: ResultCoverage.SkippedGroup] = [:]
    /// The total size of the files above the size limit.
    var tooLargeBytes = 0
    /// The total size of the files left out once the limit on files or bytes was reached.
    public var beyondLimitsBytes = 0
    /// The limit on folder entries ended the walk: nobody knows what else is there.
    var entriesExhausted = false
    /// Why an archive was not read to its end.
    var unreadRest: String?

    static let notePrefix = "Skipped: "

    public init() {}

    /// The number of entries skipped for a reason.
    public subscript(reason: SkipReason) -> Int { groups[reason]?.count ?? 0 }

    public var tooLarge: Int { self[.tooLarge] }

    public mutating func add(_ reason: SkipReason, _ path: String) {
        groups[reason, default: ResultCoverage.SkippedGroup(reason: reason)].add(path)
    }

    var all: [ResultCoverage.SkippedGroup] { SkipReason.allCases.compactMap { groups[$0] } }

    /// What is missing without being a countable entry.
    var uncheckedParts: [String] {
        (entriesExhausted ? ["the rest of the target, beyond the limit on directory entries"] : [])
            + (unreadRest.map { ["the rest of the archive: \($0)"] } ?? [])
    }

    /// Sentences for the notes of a report.
    public var notes: [String] {
        var notes = groups.isEmpty ? [] : ["\(Self.notePrefix)\(all.map(\.words).joined(separator: ", "))."]
        if entriesExhausted { notes.append("The scan stopped early at the limit on directory entries.") }
        if let unreadRest { notes.append("The rest of the archive was not read: \(unreadRest).") }
        return notes
    }
}
