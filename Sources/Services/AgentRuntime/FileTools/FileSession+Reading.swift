import AnalysisKit
import Patches

// Every line of a file is shown behind its number, so none can pass for a part of the prompt.
extension FileSession {
    private static let longestShownLineBytes = 4_000
    private static let matchBytes = 240
    private static let excerptBytes = 32 << 10
    private static let excerptFiles = 30
    private static let excerptFileBytes = 1 << 20
    private static let excerptFindings = 10
    private static let linesAroundExcerpt = 8

    static func describe(_ listing: ListQuery.Response) -> String {
        let hint = listing.paths.count < listing.files ? "; list a directory or search to see the others" : ""
        return "\(Grouped.many(listing.files, "file"))\(hint):\n" + listing.paths.map { "- \(shown($0))\n" }.joined()
    }

    func read(_ arguments: FileToolArguments, _ patch: Patch) async throws -> String {
        let file = try await original(arguments)
        let lines = try lines(of: file, with: patch)
        let first = arguments.line("start_line") ?? 1
        let last = arguments.line("end_line") ?? lines.count
        guard !lines.isEmpty else { return "The file is empty." }
        guard first <= min(last, lines.count) else { throw ToolRefusal("the file has lines 1 to \(lines.count)") }
        return show(file.path, lines, within: context.limits.toolResultBytes, where: (first...last).contains)
    }

    func search(_ arguments: FileToolArguments, _ patch: Patch) async throws -> String {
        let query = SearchQuery(text: try arguments.text("query"), directory: arguments["path"], patch: patch.text)
        let matches = try await access.ask(query)
        let lines = matches.compactMap { match -> String? in
            let text = context.source.redact(match.text).utf8
            guard let position = query.position(in: text) else { return nil }
            let part = text.dropFirst(max(0, position - Self.matchBytes / 2)).prefix(Self.matchBytes)
            return "\(Self.shown(match.path)):\(match.line)| \(String(decoding: part, as: UTF8.self))\n"
        }
        guard !lines.isEmpty else { return "No line contains this text." }
        let hint = matches.count < SearchQuery.mostMatches ? "" : "There may be more; narrow the query or the path."
        return (lines.joined() + hint).shortened(toBytes: context.limits.toolResultBytes, atLine: true)
    }

    /// For the first prompt: the changed lines, or all of a small input, or the lines around the top findings.
    func excerpts(around findings: [Finding]) async throws -> String {
        guard tools.contains(.readFile) else { return "" }
        var ranges = changedLines ?? [:]
        var paths = ranges.keys.sorted()
        var overview = Self.describe(listing)
        if changedLines != nil {
            overview = "Changed files:\n" + paths.map { "- \(Self.shown($0))\n" }.joined()
        } else if listing.bytes <= Self.excerptBytes * 3 / 4, listing.files <= Self.excerptFiles {
            paths = listing.paths
        } else {
            for location in findings.prefix(Self.excerptFindings).map(\.location) {
                let path = location.path.removingPrefix(listing.prefix)
                if ranges[path] == nil { paths.append(path) }
                ranges[path, default: []].append(location.line...location.line)
            }
        }
        var text = overview.shortened(toBytes: Self.excerptBytes / 8, atLine: true)
        let query = ReadQuery(paths: Array(paths.prefix(Self.excerptFiles)), skipsAboveBytes: Self.excerptFileBytes)
        for file in try await access.ask(query) where text.utf8.count < Self.excerptBytes {
            let lines = file.text?.redacted(by: context.source.redact).lines ?? []
            let wanted = ranges[file.path]
            text += show(file.path, lines, within: Self.excerptBytes - text.utf8.count) { line in
                let near = line - Self.linesAroundExcerpt...line + Self.linesAroundExcerpt
                return wanted?.contains { $0.overlaps(near) } ?? true
            }
        }
        return text
    }

    private func show(
        _ path: String, _ lines: [TextLine], within limit: Int,
        where isWanted: (Int) -> Bool
    ) -> String {
        var text = "File \(Self.shown(path)), \(Grouped.many(lines.count, "line"))"
        if let changed = changedLines?[path] {
            let ranges = changed.map { "\($0.lowerBound)-\($0.upperBound)" }.joined(separator: ", ")
            text += "; changed lines: " + ranges.shortened(toBytes: Self.longestShownLineBytes)
        }
        text += ":\n"
        for (number, line) in zip(1..., lines) where isWanted(number) {
            var content = line.content.removingPrefix(FileRevision.byteOrderMark)
            if content.utf8.count > Self.longestShownLineBytes {
                content = content.shortened(toBytes: Self.longestShownLineBytes) + "[rest of the line masked]"
            }
            guard text.utf8.count + content.utf8.count < limit else {
                return text + "Call read_file with start_line \(number) to continue.\n"
            }
            text += "\(number)| \(content)\n"
        }
        return text
    }

    private static func shown(_ path: String) -> String { path.printable.filter { !$0.isNewline } }
}
