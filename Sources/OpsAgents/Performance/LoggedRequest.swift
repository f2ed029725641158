import AnalysisKit

/// One request as a line of a log tells it.
struct LoggedRequest: Sendable {
    /// The method and the pattern of the path: `GET /orders/:id`.
    var route: String
    var duration: LoggedDuration
    /// The server's fault, not the client's.
    var isError: Bool
    /// In seconds since 1970.
    var moment: Double?
}

// MARK: Access logs

extension LoggedRequest {
    /// A line of the common or combined log format with the time that the request took somewhere behind the size, as
    /// `$request_time` of nginx or `%D` of Apache write it, with a name (`rt=0.123`) or without.
    init?(accessLogLine line: ArraySlice<UInt8>) {
        guard let open = line.firstIndex(of: Ascii.openBracket),
            let close = line[open...].firstIndex(of: Ascii.closeBracket),
            let moment = LogMoment.common(line[(open + 1)..<close])
        else { return nil }
        let fields = Self.fields(line[(close + 1)...])
        guard fields.count >= 4, let status = Int(fields[1]), (100...599).contains(status) else { return nil }
        let request = fields[0].split(separator: " ")
        // What a client sends instead of a request has no route.
        guard request.count >= 2, let duration = Self.duration(fields[3...]) else { return nil }
        self.init(
            route: "\(request[0]) \(RoutePattern.of(request[1]))", duration: duration, isError: status >= 500,
            moment: moment)
    }

    /// Split at spaces, but for those in quotes; without the quotes.
    private static func fields(_ bytes: ArraySlice<UInt8>) -> [String] {
        var fields: [String] = []
        var position = bytes.startIndex
        while position < bytes.endIndex {
            if bytes[position] == Ascii.space {
                position += 1
                continue
            }
            let isQuoted = bytes[position] == Ascii.quote
            if isQuoted { position += 1 }
            let start = position
            while position < bytes.endIndex, bytes[position] != (isQuoted ? Ascii.quote : Ascii.space) {
                // A quote inside is escaped; `rt="0.1"` has one that belongs to the field.
                position += bytes[position] == Ascii.backslash ? 2 : 1
            }
            position = min(position, bytes.endIndex)
            fields.append(String(decoding: bytes[start..<position], as: UTF8.self))
            if isQuoted { position += 1 }
        }
        return fields
    }

    private static let names: Set<String> = [
        "rt", "request_time", "duration", "time", "took", "elapsed", "response_time", "d", "us", "ms",
    ]

    /// That of a field with a telling name, else the first field that is a number.
    private static func duration(_ fields: ArraySlice<String>) -> LoggedDuration? {
        for field in fields {
            guard let sign = field.firstIndex(of: "="), names.contains(field[..<sign].lowercased()) else { continue }
            let value = field[field.index(after: sign)...].filter { $0 != "\"" }
            if let duration = LoggedDuration(value) { return duration }
        }
        return fields.lazy.compactMap { LoggedDuration($0) }.first
    }
}

/// Paths without what differs from request to request.
enum RoutePattern {
    /// `/orders/8123/items?page=2` as `/orders/:id/items`.
    static func of(_ path: some StringProtocol) -> String {
        var rest = path.prefix { $0 != "?" && $0 != "#" }
        if let scheme = rest.firstRange(of: "://") {
            rest = rest[scheme.upperBound...].drop { $0 != "/" }
        }
        let segments = rest.split(separator: "/", omittingEmptySubsequences: false).map {
            isValue($0) ? ":id" : String($0)
        }
        let pattern = segments.joined(separator: "/")
        return pattern.isEmpty ? "/" : pattern.shortened(toBytes: 120)
    }

    /// Numbers, dates, UUIDs, hashes: mostly digits, or long and mixed.
    private static func isValue(_ segment: some StringProtocol) -> Bool {
        let (length, digits) = (segment.utf8.count, segment.utf8.count(where: Ascii.isDigit))
        guard digits > 0, !segment.utf8.contains(46) else { return false }
        return 2 * digits > length || length >= 16 && segment.utf8.allSatisfy { Ascii.isName($0) || $0 == 45 }
    }
}
