/// The changes to one file.
public struct FilePatch: Sendable, Equatable {
    struct Hunk: Sendable, Equatable {
        /// The number of lines of the old file that come before it.
        var offset: Int
        var lines: [Line] = []
        /// True if the file continues, but the hunk has no trailing context.
        var endsWithoutContext = false
    }

    struct Line: Sendable, Equatable {
        enum Kind: Character {
            case context = " "
            case removed = "-"
            case added = "+"
        }

        let kind: Kind
        var bytes: TextLine
    }

    static let noNewline = "\\ No newline at end of file\n"

    public let path: String
    public let isNew: Bool
    var hunks: [Hunk] = []

    public var addedLines: [TextLine] { lines(.added) }
    public var removedLines: [TextLine] { lines(.removed) }

    private func lines(_ kind: Line.Kind) -> [TextLine] {
        hunks.flatMap(\.lines).filter { $0.kind == kind }.map(\.bytes)
    }

    /// Where a line of the old file is afterwards, or the lines that replace it. Lines are counted from 1.
    public func newLines(ofLine line: Int) -> Range<Int> {
        var growth = 0
        for hunk in hunks {
            var old = hunk.offset + 1
            for change in hunk.lines.split(omittingEmptySubsequences: false, whereSeparator: { $0.kind == .context }) {
                guard old <= line else { break }
                let removed = change.count { $0.kind == .removed }
                let added = change.count - removed
                if line < old + removed { return old + growth..<old + growth + added }
                growth += added - removed
                old += removed + 1
            }
        }
        return line + growth..<line + growth + 1
    }

    /// Every hunk must match at its own position.
    /// - Parameter original: nil if the file does not exist.
    public func applied(to original: [UInt8]?) throws(PatchError) -> [UInt8] {
        guard isNew == (original == nil) else {
            throw PatchError("\(path) \(isNew ? "already exists" : "does not exist")")
        }
        let old = (original ?? []).textLines
        var result: [UInt8] = []
        var position = 0
        for hunk in hunks {
            let expected = hunk.lines.filter { $0.kind != .added }.map(\.bytes)
            let mustEndFile = hunk.lines.last?.kind != .context && !hunk.endsWithoutContext
            guard (position...old.count).contains(hunk.offset), old[hunk.offset...].starts(with: expected),
                !mustEndFile || hunk.offset + expected.count == old.count
            else { throw PatchError("\(path) has changed near line \(hunk.offset + 1) since the patch was written") }
            result += old[position..<hunk.offset].joined()
            result += hunk.lines.filter { $0.kind != .removed }.flatMap(\.bytes)
            position = hunk.offset + expected.count
        }
        return result + old[position...].joined()
    }

    public var text: String {
        guard !hunks.isEmpty else { return "" }
        let name = path.contains(" ") ? path + "\t" : path
        var text = "--- \(isNew ? "/dev/null" : "a/" + name)\n+++ b/\(name)\n"
        var growth = 0
        for hunk in hunks {
            let padding = hunk.endsWithoutContext ? 1 : 0
            let old = hunk.lines.count { $0.kind != .added } + padding
            let new = hunk.lines.count { $0.kind != .removed } + padding
            text += "@@ -\(hunk.offset + min(old, 1)),\(old) +\(hunk.offset + growth + min(new, 1)),\(new) @@\n"
            for line in hunk.lines {
                text += "\(line.kind.rawValue)\(String(decoding: line.bytes, as: UTF8.self))"
                if line.bytes.last != .lineFeed { text += "\n" + Self.noNewline }
            }
            // Git applies a hunk without trailing context only at the end of a file. It counts an empty line without a
            // newline as context, and that matches anywhere.
            if hunk.endsWithoutContext { text += "\n" + Self.noNewline }
            growth += new - old
        }
        return text
    }
}
