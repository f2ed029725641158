import AnalysisKit

/// The layout of a text log: fields, each followed by literal text. A line may continue behind the last one.
struct LogTemplate {
    enum Field: Equatable {
        case ignored, integer, requestLine, method, path, status, time
        /// The date of a log that has the time of day in its next field.
        case date
        /// A line's duration fields of the best rank, the lowest, are added up.
        case duration(DurationUnit?, rank: Int)
    }

    struct Part {
        var field: Field
        var literal: [UInt8] = []
    }

    private let prefix: [UInt8]
    private let parts: [Part]

    /// - Parameter prefix: the literal text before the first field.
    init(prefix: [UInt8], parts: [Part]) {
        let ranks = parts.map { part -> Int? in
            guard case .duration(_, let rank) = part.field else { return nil }
            return rank
        }
        let best = ranks.compactMap(\.self).min()
        self.prefix = prefix
        self.parts = zip(parts, ranks).map { $1 == nil || $1 == best ? $0 : Part(field: .ignored, literal: $0.literal) }
    }

    var namesRequests: Bool { parts.contains { $0.field == .requestLine || $0.field == .path } }

    /// Returns where the match ends; nil if the line does not match.
    func match(_ line: Bytes, into request: inout LoggedRequest) -> Int? {
        guard Self.has(prefix, in: line, at: 0) else { return nil }
        var (start, dateStart, lacksDuration) = (prefix.count, -1, false)
        for index in 0..<parts.count {
            // Squid pads its durations.
            if case .duration = parts[index].field { while line.at(start) == " " { start += 1 } }
            guard let end = Self.end(of: parts[index], in: line, from: start) else { return nil }
            let text = line.part(start, end)
            switch parts[index].field {
            case .ignored: break
            case .integer:
                guard Ascii.isDigit(text.at(0)) && Ascii.isDigit(text[text.count - 1]) || text.equals("-") else {
                    return nil
                }
            case .requestLine: request.setRequestLine(text)
            case .method: request.method = text.withoutSpaces
            case .path: if !text.equals("-") { request.path = text }
            case .status: guard request.setStatus(text.withoutSpaces) else { return nil }
            case .date: dateStart = start
            case .time:
                guard let moment = LoggedRequest.moment(dateStart < 0 ? text : line.part(dateStart, end)) else {
                    return nil
                }
                request.moment = moment
            case .duration(let unit, _):
                if let duration = LoggedDuration(field: text.withoutSpaces) {
                    request.duration = LoggedDuration(
                        duration.value + (request.duration?.value ?? 0), duration.unit ?? unit)
                } else if text.equals("-") || text.equals("-1") || text.isEmpty {
                    lacksDuration = true
                } else {
                    return nil
                }
            }
            start = end &+ parts[index].literal.count
        }
        if lacksDuration { request.duration = nil }
        return start
    }

    /// A field ends at its literal. Without one it ends at a space.
    @inline(__always)
    private static func end(of part: Part, in line: Bytes, from start: Int) -> Int? {
        let first = part.literal.isEmpty ? Ascii.space : part.literal[0]
        var from = start
        while let found = line.position(of: first, from: from) {
            from = found &+ 1
            guard has(part.literal, in: line, at: found) else { continue }
            guard found > start else { return found }
            if first == "\"", isEscaped(line, at: found) { continue }
            // nginx joins the values of several upstream servers with ", " and " : ".
            if first == " ", line[found &- 1] == "," || line.has(" : ", at: found) || line.has(" : ", at: found &- 2) {
                continue
            }
            return found
        }
        return part.literal.isEmpty ? line.count : nil
    }

    private static func isEscaped(_ line: Bytes, at position: Int) -> Bool {
        var start = position
        while start > 0, line[start - 1] == "\\" { start -= 1 }
        return (position - start) % 2 == 1
    }

    @inline(__always)
    private static func has(_ literal: [UInt8], in line: Bytes, at start: Int) -> Bool {
        guard start &+ literal.count <= line.count else { return false }
        var index = 0
        while index < literal.count, line[start &+ index] == literal[index] { index &+= 1 }
        return index == literal.count
    }
}
