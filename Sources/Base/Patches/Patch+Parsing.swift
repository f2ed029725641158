extension Patch {
    /// Reads what `text` writes, and refuses everything else.
    public init(parsing text: String) throws(PatchError) {
        self.init()
        var parser = PatchParser(rest: Array(text.utf8).textLines[...])
        while !parser.rest.isEmpty {
            let file = try parser.file()
            guard self[file.path] == nil else { throw PatchError("the patch has \(file.path) twice") }
            self[file.path] = file
        }
    }
}

private struct PatchParser {
    var rest: ArraySlice<TextLine>

    private var unsupported: PatchError {
        PatchError("the patch does more than create and change text files, or is damaged (line \(rest.startIndex + 1))")
    }

    mutating func file() throws(PatchError) -> FilePatch {
        guard let old = take("--- "), let path = take("+++ b/"), old == "/dev/null" || old == "a/" + path else {
            throw unsupported
        }
        guard try PatchPath.normalized(path) == path else { throw unsupported }
        var file = FilePatch(path: path, isNew: old == "/dev/null")
        while let header = take("@@ -") { file.hunks.append(try hunk(header)) }
        guard !file.hunks.isEmpty else { throw unsupported }
        return file
    }

    private mutating func hunk(_ header: String) throws(PatchError) -> FilePatch.Hunk {
        let numbers = header.split { " ,+@".contains($0) }.compactMap { UInt32($0) }.map { Int($0) }
        guard numbers.count == 4 else { throw unsupported }
        var remaining = (old: numbers[1], new: numbers[3])
        var hunk = FilePatch.Hunk(offset: numbers[0] - min(remaining.old, 1))
        while remaining != (0, 0) {
            guard let line = rest.popFirst(), let sign = line.first, line.last == .lineFeed else { throw unsupported }
            let lacksNewline = take(FilePatch.noNewline) != nil
            if sign == .lineFeed, lacksNewline, remaining == (1, 1) {
                hunk.endsWithoutContext = true
                break
            }
            guard let kind = FilePatch.Line.Kind(rawValue: Character(Unicode.Scalar(sign))) else { throw unsupported }
            hunk.lines.append(FilePatch.Line(kind: kind, bytes: line.dropFirst().dropLast(lacksNewline ? 1 : 0)))
            if kind != .added { remaining.old -= 1 }
            if kind != .removed { remaining.new -= 1 }
        }
        return hunk
    }

    /// Consumes the next line if it has the prefix, and returns the rest of it.
    private mutating func take(_ prefix: String) -> String? {
        guard let line = rest.first, line.starts(with: prefix.utf8) else { return nil }
        rest.removeFirst()
        return String(decoding: line.dropFirst(prefix.utf8.count).prefix { !"\t\n".utf8.contains($0) }, as: UTF8.self)
    }
}
