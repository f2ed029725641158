import AnalysisKit
import TextEncoding

/// How often the lines of a source file were run by tests, from reports in the forms of lcov and Cobertura.
struct CoveredFile: Sendable {
    struct Function: Sendable {
        var line: Int
        var calls: Int
    }

    /// As the report names it.
    var path: String
    /// Runs by line; lines without code are missing.
    var runs: [Int: Int] = [:]
    var functions: [String: Function] = [:]

    var coveredLines: Int { runs.values.count { $0 > 0 } }
    var share: Double { runs.isEmpty ? 1 : Double(coveredLines) / Double(runs.count) }

    mutating func merge(_ other: CoveredFile) {
        runs.merge(other.runs) { max($0, $1) }
        functions.merge(other.functions) { Function(line: $0.line, calls: max($0.calls, $1.calls)) }
    }

    /// The first row of lines that no test runs.
    var firstGap: ClosedRange<Int>? {
        var gap: ClosedRange<Int>?
        for (line, runs) in runs.sorted(by: { $0.key < $1.key }) {
            if runs == 0 { gap = (gap?.lowerBound ?? line)...line } else if gap != nil { break }
        }
        return gap
    }
}

enum CoverageReport {
    static func isLcov(_ bytes: [UInt8]) -> Bool {
        let head = bytes.prefix(4_096)
        return (head.starts(with: Array("TN:".utf8)) || head.starts(with: Array("SF:".utf8)))
            && ByteSearch.contains("SF:", in: head)
    }

    static func isCobertura(_ bytes: [UInt8]) -> Bool {
        let head = bytes.prefix(4_096)
        return ByteSearch.contains("<coverage", in: head) && ByteSearch.contains("line-rate", in: head)
    }

    /// Lines of `NAME:value`, a file from `SF` to `end_of_record`. What is malformed is passed by.
    static func lcov(_ bytes: [UInt8], interrupt: Interrupt) throws(AgentError) -> [CoveredFile] {
        var files: [CoveredFile] = []
        var file: CoveredFile?
        for (number, line) in bytes.split(separator: Ascii.newline).enumerated() {
            if number.isMultiple(of: 4_096) { try interrupt.check() }
            let text = String(decoding: line, as: UTF8.self).trimmed
            if text == "end_of_record" {
                if let file { files.append(file) }
                file = nil
            }
            guard let (name, value) = text.halves(at: ":") else { continue }
            let fields = value.split(separator: ",", omittingEmptySubsequences: false)
            switch name {
            case "SF": file = CoveredFile(path: value)
            case "DA":
                guard fields.count >= 2, let line = Int(fields[0]), line > 0, let runs = Int(fields[1]) else {
                    continue
                }
                let known = file?.runs[line] ?? 0
                file?.runs[line] = max(runs, known)
            case "FN":
                // Since lcov 2 the last line may stand between; names may have commas.
                guard fields.count >= 2, let line = Int(fields[0]), line > 0 else { continue }
                let first = fields.count > 2 && Int(fields[1]) != nil ? 2 : 1
                let function = fields[first...].joined(separator: ",")
                file?.functions[function] = CoveredFile.Function(line: line, calls: 0)
            case "FNDA":
                guard fields.count >= 2, let calls = Int(fields[0]) else { continue }
                file?.functions[fields[1...].joined(separator: ",")]?.calls = max(0, calls)
            default: continue
            }
        }
        return files
    }

    /// - Throws: what `XMLEvents.read` throws.
    static func cobertura(_ bytes: [UInt8], path: String, interrupt: Interrupt) throws(AgentError) -> [CoveredFile] {
        let reader = CoberturaReader()
        try XMLEvents.read(bytes, named: path, for: reader, interrupt: interrupt)
        return reader.files
    }

    private final class CoberturaReader: XMLHandler {
        var files: [CoveredFile] = []
        private var file: CoveredFile?
        private var method: (name: String, line: Int, runs: Int)?

        func begin(_ element: String, _ attributes: [String: String], line: Int) {
            switch element {
            case "class": file = attributes["filename"].map { CoveredFile(path: $0) }
            case "method": method = (attributes["name"] ?? "", 0, 0)
            case "line":
                guard let number = attributes["number"].flatMap({ Int($0) }), number > 0,
                    let runs = attributes["hits"].flatMap({ Int($0) })
                else { return }
                let earlier = file?.runs[number] ?? 0
                file?.runs[number] = max(runs, earlier)
                if let known = method {
                    method = (known.name, known.line == 0 ? number : known.line, max(known.runs, runs))
                }
            default: break
            }
        }

        func take(text: String) {}

        func end(_ element: String) {
            if element == "method", let done = method {
                if done.line > 0, !done.name.isEmpty {
                    file?.functions[done.name] = CoveredFile.Function(line: done.line, calls: done.runs)
                }
                method = nil
            } else if element == "class", let done = file {
                files.append(done)
                file = nil
            }
        }
    }
}
