import AgentRuntime
import AnalysisKit

/// Reads JSON objects as rows: one on each line, or the elements of an array.
struct JSONRows: RowSource {
    /// An array of objects inside a document.
    struct RowArray {
        /// The dotted keys that lead to it; empty if it is the document.
        var path: String
        /// The position of its opening bracket.
        var offset: Int
        /// Its length, as far as it was seen.
        var bytes: Int
    }

    private static let searchDepth = 4

    /// Nil for one object on each line.
    let array: RowArray?
    let limits: Limits

    var usualDecimal: DecimalSign? { nil }

    /// The position after the comments that some exports write before the document.
    static func documentStart(_ head: Bytes) -> Int {
        var index = JSONFlattener.skipSpaces(head, 0)
        while JSONSyntaxFault.isComment(head, at: index) {
            let terminator: StaticString = head.has("/*", at: index) ? "*/" : "\n"
            while index < head.count, !head.has(terminator, at: index) { index += 1 }
            index = JSONFlattener.skipSpaces(head, min(index + terminator.utf8CodeUnitCount, head.count))
        }
        return index
    }

    /// Why no rows were found in a document.
    /// - Parameter isComplete: whether `head` is the whole file.
    static func reasonForNoRows(in head: Bytes, isComplete: Bool) -> String {
        let start = documentStart(head)
        // The end of the head may cut a word such as `false`.
        if let fault = JSONSyntaxFault.first(in: head, from: start), isComplete || fault.offset + 5 < head.count {
            return fault.reason(in: head, firstLine: 1)
        }
        let requirement = "must be or contain an array of objects"
        guard head.at(start) == "{" else { return "\(requirement), but is a single value" }
        if let end = JSONFlattener.endOfValue(head, start), head.at(JSONFlattener.skipSpaces(head, end)) == "{" {
            return "has several objects that span lines; write one on each line, or put them in an array"
        }
        let extent = isComplete ? "" : " and \(head.count / 1_024) KiB"
        return "\(requirement), but is an object with no such array in its first \(searchDepth) levels\(extent)"
    }

    /// Whether a complete value on the first line is followed by another line that begins with an object.
    static func hasObjectLines(_ head: Bytes) -> Bool {
        let start = documentStart(head)
        guard head.at(start) == "{", let end = JSONFlattener.endOfValue(head, start) else { return false }
        return !head.part(start, end).contains(Ascii.newline) && head.at(JSONFlattener.skipSpaces(head, end)) == "{"
    }

    /// The document if it is an array, otherwise the longest array of objects that begins in `head`.
    static func rowArray(in head: Bytes) -> RowArray? {
        let start = documentStart(head)
        if head.at(start) == "[" { return RowArray(path: "", offset: start, bytes: head.count) }
        return arrays(in: head, objectAt: start, path: []).max { $0.bytes < $1.bytes }
    }

    private static func arrays(in text: Bytes, objectAt start: Int, path: [String]) -> [RowArray] {
        guard text.at(start) == "{", path.count < searchDepth else { return [] }
        var found: [RowArray] = []
        var (index, hasEscapes) = (JSONFlattener.skipSpaces(text, start + 1), false)
        while text.at(index) == "\"", let keyEnd = JSONFlattener.endOfString(text, index, &hasEscapes) {
            let keys = path + [text.part(index + 1, keyEnd - 1).excerpt(80)]
            let value = JSONFlattener.skipSpaces(text, JSONFlattener.skipSpaces(text, keyEnd) + 1)
            let end = JSONFlattener.endOfValue(text, value) ?? text.count
            if text.at(value) == "[", text.at(JSONFlattener.skipSpaces(text, value + 1)) == "{" {
                found.append(RowArray(path: keys.joined(separator: "."), offset: value, bytes: end - value))
            }
            found += arrays(in: text, objectAt: value, path: keys)
            index = JSONFlattener.skipSpaces(text, JSONFlattener.skipSpaces(text, end) + 1)
        }
        return found
    }

    func read(_ window: ByteWindow, into profiler: inout TableProfiler) throws(AgentError) {
        var rows = ObjectRows(limits: limits)
        profiler.table.hasOrderedColumns = false
        guard let array else {
            var line = 0
            while let text = try window.nextLine() {
                line += 1
                if !text.withoutSpaces.isEmpty, try !rows.add(text, line: line, to: &profiler) {
                    profiler.table.unread.add((line, text.excerpt(limits.evidenceTextBytes / 2)))
                }
            }
            return
        }
        if !array.path.isEmpty {
            profiler.table.notes.append("The rows are the array \(array.path); other members were not analysed.")
        }
        var line = 1 + (try window.peek(array.offset + 1)).count { $0 == "\n" }
        window.consume(min(array.offset + 1, window.bytes.count))
        var isFirst = true
        while true {
            let text = Bytes(window.bytes)
            var start = JSONFlattener.skipSpaces(text, 0)
            if text.at(start) == "]" {
                guard array.path.isEmpty, text.at(JSONFlattener.skipSpaces(text, start + 1)) == "[" else { return }
                throw .unreadable(
                    path: window.name,
                    reason: "has a second array after line \(line); join them, or put one object on each line")
            }
            let firstLine = line
            guard isFirst || start == text.count || text[start] == "," else {
                let fault = JSONSyntaxFault(in: text, at: start, expected: .separator)
                throw .unreadable(path: window.name, reason: fault.reason(in: text, firstLine: line))
            }
            if !isFirst { start = JSONFlattener.skipSpaces(text, min(start + 1, text.count)) }
            let end = JSONFlattener.endOfValue(text, start)
            if end == nil, !window.isAtEnd {
                try window.refill()
                continue
            }
            line += Self.lineBreaks(text.part(0, start))
            guard let end, end > start, !JSONSyntaxFault.isComment(text, at: start) else {
                throw Self.invalid(window, elementAt: start, firstLine: firstLine)
            }
            let element = text.part(start, end)
            let innerLines = Self.lineBreaks(element)
            if element[0] != "{" {
                let shown = element[0] == "\"" ? element.part(1, element.count - 1) : element
                profiler.table.unread.add((line, shown.excerpt(limits.evidenceTextBytes / 2)))
            } else if try !rows.add(element, line: line, to: &profiler) {
                throw Self.invalid(window, elementAt: start, firstLine: firstLine)
            }
            line += innerLines
            window.consume(end)
            isFirst = false
        }
    }

    private static func lineBreaks(_ text: Bytes) -> Int {
        var (count, index) = (0, 0)
        while let found = text.position(of: Ascii.newline, from: index) { (count, index) = (count + 1, found + 1) }
        return count
    }

    private static func invalid(_ window: ByteWindow, elementAt start: Int, firstLine: Int) -> AgentError {
        let text = Bytes(window.bytes)
        let fault =
            JSONSyntaxFault.first(in: text, from: start) ?? JSONSyntaxFault(in: text, at: start, expected: .value)
        return .unreadable(path: window.name, reason: fault.reason(in: text, firstLine: firstLine))
    }
}

/// Maps the members of objects to columns.
private struct ObjectRows {
    private var flattener: JSONFlattener
    /// By path; -1 until the path has had a value.
    private var columns: [Int] = []
    private var fields: [Bytes] = []
    private let pathLimit: Int

    init(limits: Limits) {
        pathLimit = 4 * limits.ops.dataColumns
        flattener = JSONFlattener(pathLimit: pathLimit)
    }

    /// Returns false if `text` is not an object.
    mutating func add(_ text: Bytes, line: Int, to profiler: inout TableProfiler) throws(AgentError) -> Bool {
        guard flattener.read(text) else { return false }
        guard flattener.paths.count < pathLimit else {
            throw .unreadable(
                path: profiler.table.name, reason: "has \(Grouped.count(pathLimit)) or more different keys")
        }
        while columns.count < flattener.paths.count { columns.append(-1) }
        for index in fields.indices { fields[index] = .none }
        for member in flattener.members where member.isString || !member.value.isEmpty {
            if columns[member.path] < 0 {
                columns[member.path] = fields.count
                fields.append(.none)
                try profiler.addColumn(SecretScanner.masked(flattener.paths[member.path]).shortened(toBytes: 200))
            }
            fields[columns[member.path]] =
                member.hasEscapes ? JSONFlattener.unescapeInPlace(member.value) : member.value
        }
        profiler.add(fields, line: line)
        return true
    }
}
