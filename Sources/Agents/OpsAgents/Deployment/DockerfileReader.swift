import AnalysisKit
import TextEncoding

/// Splits a Dockerfile into instructions: continued lines, comments between them, here-documents, the escape directive.
struct DockerfileReader {
    private(set) var instructions: [Dockerfile.Instruction] = []
    private let lines: [String]
    private var escape: Character = "\\"
    /// Where a line with this text stands last: a here-document that is never ended is not looked for again and again.
    private var lastPlaces: [String: Int] = [:]

    /// - Parameter limit: instructions that are read; where there are more, one more is read to tell.
    init(_ file: SourceFile, limit: Int) {
        lines = file.lineStarts.indices.map { String(decoding: file.lineBytes($0 + 1), as: UTF8.self) }
        if ByteSearch.contains("<<", in: file.bytes) {
            for (place, line) in lines.enumerated() { lastPlaces[line.trimmed] = place }
        }
        readDirectives()
        var position = 0
        while position < lines.count, instructions.count <= limit { position = readInstruction(at: position) }
    }

    /// `# escape=` followed by a backtick, for Windows; only before anything else.
    private mutating func readDirectives() {
        for line in lines {
            let text = line.trimmed
            guard text.hasPrefix("#"), let (name, value) = text.dropFirst().halves(at: "=") else { return }
            if name.trimmed.lowercased() == "escape", value.trimmed == "`" { escape = "`" }
        }
    }

    private func isSkipped(_ line: String) -> Bool { line.trimmed.isEmpty || line.trimmed.hasPrefix("#") }

    /// Reads the instruction that begins at a line, if there is one; returns the line behind it.
    private mutating func readInstruction(at start: Int) -> Int {
        guard !isSkipped(lines[start]) else { return start + 1 }
        var parts: [String] = []
        var position = start
        while position < lines.count {
            let line = lines[position]
            position += 1
            if !parts.isEmpty, isSkipped(line) {
                // Comments may stand between the lines of one instruction, and do not end it.
                parts.append("")
                continue
            }
            guard let last = line.trimmed.last, last == escape else {
                parts.append(line)
                break
            }
            parts.append(String(line[..<(line.lastIndex(of: escape) ?? line.endIndex)]))
        }
        var text = parts.joined(separator: "\\\n")
        let head = text.trimmed
        let keyword = head.prefix { !$0.isWhitespace && $0 != "\\" }.uppercased()
        if ["RUN", "COPY", "ADD"].contains(keyword) {
            for mark in Self.hereDocuments(in: text) {
                guard lastPlaces[mark] ?? -1 >= position,
                    let end = lines[position...].firstIndex(where: { $0.trimmed == mark })
                else { continue }
                // What a shell is given there are its commands; for others it is the content of a file.
                if keyword == "RUN" { text += "\n" + lines[position..<end].joined(separator: "\n") }
                position = end + 1
            }
        }
        instructions.append(Self.instruction(keyword, text.drop(while: \.isWhitespace), start + 1))
        return position
    }

    private static func instruction(_ keyword: String, _ text: Substring, _ line: Int) -> Dockerfile.Instruction {
        var instruction = Dockerfile.Instruction(keyword: keyword, line: line, text: "")
        var rest = text.dropFirst(keyword.count)
        var skippedLines = 0
        while true {
            let start = rest.drop { $0 == " " || $0 == "\t" }
            if start.hasPrefix("\\\n") {
                skippedLines += 1
                rest = start.dropFirst(2)
                continue
            }
            guard start.hasPrefix("--") else { break }
            let flag = start.prefix { !$0.isWhitespace }
            let (name, value) = flag.dropFirst(2).halves(at: "=") ?? (String(flag.dropFirst(2)), "")
            instruction.flags.append((name, value))
            rest = start.dropFirst(flag.count)
        }
        // So that words are counted from the line on which the keyword stands.
        instruction.text = String(repeating: "\\\n", count: skippedLines) + rest
        return instruction
    }

    /// The marks that end the here-documents of an instruction: `<<EOF`, `<<-"EOF"`.
    private static func hereDocuments(in text: String) -> [String] {
        text.split(separator: "<<").dropFirst().prefix(10).compactMap { part in
            let mark = part.drop { $0 == "-" || $0 == "\"" || $0 == "'" }
            let name = mark.prefix { $0.isLetter || $0.isNumber || $0 == "_" }
            return name.first?.isNumber ?? true ? nil : String(name)
        }
    }
}
