extension SourceFile {
    /// How far around the shown text secrets are looked for, so that none is shown for being cut in two.
    private static let maskingMargin = 4_096

    /// The line that holds a byte, without its indentation, secrets masked, cut to `limit` bytes around that byte.
    public func evidence(at offset: Int, limit: Int) -> String {
        guard !bytes.isEmpty else { return "" }
        let line = lineBytes(line(at: offset))
        var shown = line.drop { Ascii.isSpace($0) }
        while let last = shown.last, Ascii.isSpace(last) { shown.removeLast() }
        var isCut = (before: false, after: false)
        if shown.count > limit {
            let start = max(shown.startIndex, min(offset - limit / 4, shown.endIndex - limit))
            let end = min(shown.endIndex, start + limit)
            isCut = (start > shown.startIndex, end < shown.endIndex)
            shown = shown[start..<end]
        }
        // The name of a secret can be on the line before its value.
        let previous = lineBytes(max(1, self.line(at: offset) - 1))
        let wideStart = max(previous.startIndex, shown.startIndex - Self.maskingMargin)
        let wide = wideStart..<min(line.endIndex, shown.endIndex + Self.maskingMargin)
        let secrets = SecretScanner.secrets(in: bytes, range: wide, unquotedValues: language.isConfiguration)
        let text = SecretScanner.masked(bytes, range: shown.startIndex..<shown.endIndex, secrets: secrets)
        return ((isCut.before ? "…" : "") + text).shortened(toBytes: limit + 32) + (isCut.after ? "…" : "")
    }
}
