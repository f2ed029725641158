import AnalysisKit
import Patches

/// Turns the text that a model has written into a patch for the real file. The file keeps its masked lines, its line
/// endings and its byte order mark, none of which the model has seen.
struct FileRevision {
    static let byteOrderMark = "\u{FEFF}"
    private static let ownPlaceholders = [
        MaskedText.placeholder, " characters masked]", "the line masked]", "[masked line ",
    ]

    let path: String
    /// Nil for a new file.
    let original: MaskedText?
    let placeholders: [String]

    func patch(to content: String) throws -> FilePatch {
        let old = original?.lines ?? []
        let new = lines(of: content, replacing: old)
        let changes = try changes(from: old.map(\.withUnixEnding), to: new)
        let usesCRLF = old.count { $0.count - $0.withoutEnding.count == 2 } * 2 > old.count { $0.last == Ascii.newline }
        let written = usesCRLF ? new.map { $0.ending(in: "\r\n") } : new
        let patch = FilePatch(
            path: path, original: original == nil ? nil : old, new: written, changes: changes,
            hidden: original?.maskedLines ?? [])
        try checkAddedLines(of: patch)
        return patch
    }

    private func lines(of content: String, replacing old: [TextLine]) -> [TextLine] {
        let mark = old.first?.starts(with: Self.byteOrderMark.utf8) == true ? Self.byteOrderMark : ""
        var lines = Array((mark + content.removingPrefix(mark)).utf8).textLines.map(\.withUnixEnding)
        // The format of the patch cannot create an empty file.
        guard let last = lines.popLast()?.withoutEnding else { return original == nil ? [[Ascii.newline]] : [] }
        // The model does not see whether the last line has a line ending.
        let hasEnding = old.last.map { $0.last == Ascii.newline || $0 != last } ?? true
        return lines + [hasEnding ? last + [Ascii.newline] : last]
    }

    /// Compares the parts between the masked lines.
    private func changes(from old: [TextLine], to new: [TextLine]) throws -> [LineChange] {
        var changes: [LineChange] = []
        var start = (old: 0, new: 0)
        for masked in original?.maskedLines.sorted() ?? [] {
            guard let kept = new[start.new...].firstIndex(of: old[masked]) else {
                throw ToolRefusal(
                    "line \(masked + 1) is masked, so it cannot be changed, moved or removed; recommend that instead")
            }
            changes += LineChange.between(old[start.old..<masked], new[start.new..<kept])
            start = (masked + 1, kept + 1)
        }
        return changes + LineChange.between(old[start.old...], new[start.new...])
    }

    private func checkAddedLines(of patch: FilePatch) throws {
        let added = Array(patch.addedLines.joined())
        let removed = Array(patch.removedLines.joined())
        for placeholder in placeholders + Self.ownPlaceholders {
            let bytes = Array(placeholder.utf8)
            guard added.occurrences(of: bytes).count <= removed.occurrences(of: bytes).count else {
                throw ToolRefusal("the text adds a placeholder for masked data ('\(placeholder)')")
            }
        }
        guard patch.addedLines.allSatisfy({ $0.content.printable == $0.content }) else {
            throw ToolRefusal("the text has control characters; write them as escape sequences")
        }
    }
}

extension TextLine {
    var withUnixEnding: TextLine { ending(in: "\n") }

    fileprivate func ending(in ending: String) -> TextLine {
        last == Ascii.newline ? withoutEnding + ending.utf8 : self
    }
}
