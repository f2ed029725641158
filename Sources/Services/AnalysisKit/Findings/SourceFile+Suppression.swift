extension SourceFile {
    private static let suppressionMark: [UInt8] = Array("amas:ignore".utf8)
    /// Longer lines are minified code, where one comment would hide every finding of the file.
    private static let longestSuppressingLine: Int = 2_000

    /// Whether `amas:ignore` covers a rule on this line, or in a comment that fills the line before.
    public func suppresses(_ rule: String, atLine line: Int) -> Bool {
        if Self.suppresses(rule, in: lineBytes(line)) { return true }
        let before: ArraySlice<UInt8> = lineBytes(line - 1).drop(while: Ascii.isSpace)
        let comments: [String] = ["#", "//", "/*", "*", "--", "<!--", ";", "%", "{/*", "{{/*", "{#", ".. "]
        return comments.contains { before.starts(with: $0.utf8) } && Self.suppresses(rule, in: before)
    }

    private static func suppresses(_ rule: String, in line: ArraySlice<UInt8>) -> Bool {
        guard line.count < longestSuppressingLine, let start = ByteSearch.first(suppressionMark, in: line) else {
            return false
        }
        let rest: ArraySlice<UInt8> = line.dropFirst(start + suppressionMark.count)
        // Not `amas:ignored`, and not the mark quoted in a string.
        guard rest.first.map({ Ascii.isSpace($0) || "[*".utf8.contains($0) }) ?? true else { return false }
        // The list ends at `--`, which starts a reason, or at the end of the comment.
        let rules: [ArraySlice<UInt8>] = Array(
            rest.split { Ascii.isSpace($0) || ",[]*".utf8.contains($0) }.prefix { $0.first.map(Ascii.isLetter) == true }
        )
        return rules.isEmpty || rules.contains { $0.elementsEqual(rule.utf8) }
    }
}
