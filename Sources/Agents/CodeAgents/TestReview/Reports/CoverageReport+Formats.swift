import AnalysisKit

extension CoverageReport {
    enum Format {
        case lcov, cobertura, jacoco, clover, go
    }

    /// Nil for a file that is not a coverage report.
    static func format(of bytes: [UInt8]) -> Format? {
        let head = bytes.prefix(4_096)
        if isLcov(bytes) { return .lcov }
        if isCobertura(bytes) { return .cobertura }
        if ["mode: set", "mode: count", "mode: atomic"].contains(where: { head.starts(with: $0.utf8) }) { return .go }
        if ByteSearch.contains("//JACOCO//", in: head) { return .jacoco }
        return ByteSearch.contains("<coverage generated=", in: head) ? .clover : nil
    }

    /// - Throws: what `XMLEvents.read` throws.
    static func read(_ bytes: [UInt8], path: String, interrupt: Interrupt) throws(AgentError) -> [CoveredFile] {
        switch format(of: bytes) {
        case .lcov: return try lcov(bytes, interrupt: interrupt)
        case .cobertura: return try cobertura(bytes, path: path, interrupt: interrupt)
        case .go: return try goProfile(bytes, interrupt: interrupt)
        case .jacoco, .clover:
            let reader = LineListReader()
            try XMLEvents.read(bytes, named: path, for: reader, interrupt: interrupt)
            return reader.files
        case nil: return []
        }
    }

    /// Blocks of the form `path:line.column,line.column statements runs`.
    private static func goProfile(_ bytes: [UInt8], interrupt: Interrupt) throws(AgentError) -> [CoveredFile] {
        let longestBlock = 1_000
        var files: [String: CoveredFile] = [:]
        for line in bytes.split(separator: Ascii.newline) {
            try interrupt.check()
            guard let colon = line.lastIndex(of: UInt8(ascii: ":")) else { continue }
            let fields: [ArraySlice<UInt8>] = line[colon...].split { !Ascii.isDigit($0) }
            let numbers: [Int] = fields.compactMap { Int(String(decoding: $0.prefix(9), as: UTF8.self)) }
            guard numbers.count == 6, numbers[0] > 0, numbers[0] <= numbers[2] else { continue }
            let path = String(decoding: line[..<colon], as: UTF8.self)
            let runs = (numbers[0]...numbers[2]).prefix(longestBlock).map { ($0, numbers[5]) }
            files[path, default: CoveredFile(path: path)].runs.merge(runs, uniquingKeysWith: max)
        }
        return Array(files.values)
    }

    /// JaCoCo and Clover both list `line` elements under an element for the file.
    private final class LineListReader: XMLHandler {
        var files: [CoveredFile] = []
        private var package = ""

        func begin(_ element: String, _ attributes: [String: String], line: Int) {
            let name = attributes["name"] ?? ""
            switch element {
            case "package": package = name
            case "sourcefile": files.append(CoveredFile(path: package.isEmpty ? name : "\(package)/\(name)"))
            case "file": files.append(CoveredFile(path: attributes["path"] ?? name))
            case "line":
                guard !files.isEmpty, let number = (attributes["nr"] ?? attributes["num"]).flatMap({ Int($0) }),
                    number > 0,
                    let runs = (attributes["ci"] ?? attributes["count"]).flatMap({ Int($0) })
                else { return }
                files[files.count - 1].runs[number] = runs
            default: break
            }
        }

        func take(text: String) {}

        func end(_ element: String) {}
    }
}
