import AnalysisKit

/// What a walk did not read, and why. Part of every report: a count that is not shown reads as "all clean".
public struct Skipped: Sendable, Hashable {
    /// Folders passed by for their name, such as `.git` or `node_modules`.
    var folders = 0
    /// Symbolic links, which a walk never follows.
    var symbolicLinks = 0
    /// Sockets, devices, pipes.
    var special = 0
    /// Files with a zero byte near the beginning.
    var binary = 0
    /// Files above the size limit, and their bytes.
    public var tooLarge = 0
    var tooLargeBytes = 0
    /// Files and folders that the operating system refused.
    var unreadable = 0
    /// Folders below the depth limit.
    var tooDeep = 0
    /// Files left out once the limit on files or bytes was reached, and their bytes.
    var beyondLimits = 0
    public var beyondLimitsBytes = 0
    /// The limit on folder entries ended the walk: nobody knows what else is there.
    var entriesExhausted = false
    /// Paths in an archive that lead out of it.
    var outside = 0
    /// Why an archive was not read to its end.
    var unreadRest: String?

    public init() {}

    /// Sentences for the notes of a report.
    public var notes: [String] {
        var parts: [String] = []
        func add(_ count: Int, _ one: String, _ many: String) {
            if count > 0 { parts.append("\(Grouped.count(count)) \(count == 1 ? one : many)") }
        }
        add(folders, "tool or dependency directory", "tool or dependency directories")
        add(binary, "binary file", "binary files")
        add(tooLarge, "file above the size limit", "files above the size limit")
        add(symbolicLinks, "symbolic link", "symbolic links")
        add(special, "special file", "special files")
        add(unreadable, "unreadable entry", "unreadable entries")
        add(outside, "path outside the archive", "paths outside the archive")
        add(tooDeep, "directory beyond the depth limit", "directories beyond the depth limit")
        add(beyondLimits, "file beyond the limit on files and bytes", "files beyond the limit on files and bytes")
        var notes = parts.isEmpty ? [] : ["Skipped: \(parts.joined(separator: ", "))."]
        if entriesExhausted { notes.append("The scan stopped early at the limit on directory entries.") }
        if let unreadRest { notes.append("The rest of the archive was not read: \(unreadRest).") }
        return notes
    }
}
