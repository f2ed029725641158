import AnalysisKit

/// One request. Its bytes are borrowed from the log's line.
struct LoggedRequest {
    var method: Bytes = .none
    /// A path or URL, unless `isNamed`.
    var path: Bytes = .none
    /// The log names the route or the operation itself.
    var isNamed: Bool = false
    /// 0 if the log has none, or the client got no response.
    var status: Int = 0
    var hasErrorLevel: Bool = false
    var duration: LoggedDuration?
    /// In seconds since 1970.
    var moment: Double?

    /// The server's fault, not the client's. A log level counts only without a status: some servers log 404 as an error.
    var isError: Bool { status > 0 ? (500..<600).contains(status) : hasErrorLevel }

    /// The duration of a WebSocket or a tunnel is the life of the connection, not a latency.
    var isTunnel: Bool { status == 101 || method.equals("CONNECT") }

    /// `GET /orders HTTP/1.1`. Anything else leaves the path empty.
    mutating func setRequestLine(_ text: Bytes) {
        guard let space = text.position(of: Ascii.space), Self.isMethod(text.part(0, space)) else { return }
        method = text.part(0, space)
        path = text.part(space + 1, text.position(of: Ascii.space, from: space + 1) ?? text.count)
    }

    /// Returns false unless the text is a status code or stands for none.
    mutating func setStatus(_ text: Bytes) -> Bool {
        var index = 0
        if text.count == 3, let code = NumberText.unsigned(text, at: &index), index == 3, code < 1_000 {
            status = Int(code)
            return true
        }
        return text.equals("-") || text.equals("0") || text.equals("-1")
    }

    static func isMethod(_ text: Bytes) -> Bool {
        (3...20).contains(text.count) && text.allSatisfy { $0 &- 65 < 26 || $0 == "-" || $0 == "_" }
    }

    /// A date with a time, or a number since 1970.
    static func moment(_ text: Bytes) -> Double? {
        if let date = DateText.parse(text) { return date.first.isNaN ? date.second : date.first }
        var index = 0
        guard let number = NumberText.unsigned(text, at: &index), index == text.count else { return nil }
        return LogMoment.epoch(number)
    }
}

/// Routes: requests without what differs from one to the next.
enum RoutePattern {
    private static let maximumBytes: Int = 200

    /// Replaces `route` with the request's route. `GET /orders/8123/items?page=2` becomes `GET /orders/:id/items`.
    static func write(_ request: LoggedRequest, to route: inout [UInt8]) {
        route.removeAll(keepingCapacity: true)
        guard !request.path.isEmpty else { return }
        for byte in request.method.part(0, min(20, request.method.count)) {
            route.append(byte &- 97 < 26 ? byte &- 32 : byte)
        }
        if !route.isEmpty { route.append(Ascii.space) }
        let path = request.path
        if request.isNamed { return route.append(contentsOf: path.part(0, min(path.count, maximumBytes))) }
        var start = 0
        if path[0] != "/", let colon = path.position(of: UInt8(ascii: ":")), path.has("://", at: colon) {
            start = colon + 3
            while start < path.count, path[start] != "/", path[start] != "?" { start += 1 }
        }
        let before = route.count
        while route.count < maximumBytes {
            var (end, digits, dot) = (start, 0, -1)
            while end < path.count {
                let byte = path[end]
                if byte == "/" || byte == "?" || byte == "#" || byte == ";" { break }
                if byte == ".", dot < 0 { dot = end }
                if dot < 0, Ascii.isDigit(byte) { digits &+= 1 }
                end &+= 1
            }
            // `8123.json` is a value with an extension, but `1.2` is a version.
            let stemEnd = dot < 0 ? end : dot
            if digits > 0, dot < 0 || Ascii.isLetter(path.at(dot + 1)),
                isValue(path.part(start, stemEnd), digits: digits)
            {
                route.append(contentsOf: ":id".utf8)
                start = stemEnd
            }
            route.append(contentsOf: path.part(start, min(end, start + maximumBytes)))
            guard path.at(end) == "/" else { break }
            route.append(Ascii.slash)
            start = end &+ 1
        }
        if route.count == before { route.append(Ascii.slash) }
    }

    /// Numbers, dates, UUIDs and hashes: mostly digits, or long and mixed.
    private static func isValue(_ segment: Bytes, digits: Int) -> Bool {
        2 * digits > segment.count || segment.count >= 16 && segment.allSatisfy { Ascii.isName($0) || $0 == "-" }
    }
}
