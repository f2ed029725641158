import AnalysisKit

/// Reads requests from lines of named fields: JSON objects, or `name=value` pairs (logfmt).
struct StructuredLog {
    private struct Ranks {
        var (duration, route, status): (Int, Int, Int) = (.max, .max, .max)
    }

    private static let pathLimit: Int = 10_000

    let isJSON: Bool
    /// The unit of duration fields whose name and value state none.
    var unit: DurationUnit?

    private var flattener = JSONFlattener(pathLimit: pathLimit)
    /// By the flattener's paths.
    private var fields: [LogField?] = []
    /// By the hashes of logfmt names.
    private var namedFields: [UInt64: LogField?] = [:]

    init(isJSON: Bool) { self.isJSON = isJSON }

    /// The server that wrote the lines read so far, with the unit of its duration field.
    var producer: (name: String, unit: DurationUnit)? {
        let paths = Set(flattener.paths)
        let signatures: [(name: String, unit: DurationUnit, paths: [String])] = [
            ("traefik", .nanoseconds, ["Duration", "DownstreamStatus"]),
            ("caddy", .seconds, ["duration", "request.uri", "request.proto"]),
            ("envoy", .milliseconds, ["duration", "response_code"]),
            ("cloudfront", .seconds, ["time-taken", "x-edge-location"]),
            ("pino", .milliseconds, ["responseTime", "res.statusCode"]),
            ("lograge", .milliseconds, ["duration", "controller", "action"]),
        ]
        return signatures.first { paths.isSuperset(of: $0.paths) }.map { ($0.name, $0.unit) }
    }

    /// A line is a request if it has a path and a status, or a duration and anything that names it.
    /// - Parameter line: in writable memory.
    mutating func read(_ line: Bytes, into request: inout LoggedRequest) -> Bool {
        var ranks = Ranks()
        if isJSON {
            // Container runtimes and syslog put a prefix before the object.
            guard let start = line.position(of: Ascii.openBrace), flattener.read(line.part(from: start)) else {
                return false
            }
            while fields.count < flattener.paths.count { fields.append(LogField(flattener.paths[fields.count])) }
            for member in flattener.members {
                guard let field = fields[member.path] else { continue }
                let value = member.hasEscapes ? JSONFlattener.unescapeInPlace(member.value) : member.value
                take(value, as: field, &ranks, &request)
            }
        } else {
            var tokens = LogTokens(line)
            while let (name, value) = tokens.next() {
                if name.isEmpty {
                    if request.moment == nil { request.moment = DateText.parse(value)?.first }
                } else if let field = field(named: name) {
                    take(value, as: field, &ranks, &request)
                }
            }
        }
        request.isNamed = ranks.route != LogField.pathRank
        let hasPath = ranks.route <= LogField.pathRank
        if hasPath, ranks.status < .max { return true }
        return request.duration != nil && (hasPath || (ranks.route < .max && isJSON))
    }

    private mutating func field(named name: Bytes) -> LogField? {
        let hash = name.fingerprint
        if let known = namedFields[hash] { return known }
        let field = LogField(name.text)
        if namedFields.count < Self.pathLimit { namedFields[hash] = .some(field) }
        return field
    }

    private func take(_ value: Bytes, as field: LogField, _ ranks: inout Ranks, _ request: inout LoggedRequest) {
        guard !value.isEmpty, !value.equals("-") else { return }
        switch field {
        case .duration(let named, let rank):
            guard rank < ranks.duration, let duration = LoggedDuration(field: value) else { return }
            request.duration = LoggedDuration(duration.value, duration.unit ?? named ?? unit)
            ranks.duration = rank
        case .route(let rank):
            // A route without a slash is a proxy's name for a group of paths.
            let rank = rank == LogField.namedRank && !value.contains(Ascii.slash) ? LogField.pathRank + 1 : rank
            guard rank < ranks.route else { return }
            (request.path, ranks.route) = (value, rank)
        case .requestLine:
            guard ranks.route > LogField.pathRank else { return }
            var line = LoggedRequest()
            line.setRequestLine(value)
            if !line.method.isEmpty { request.method = line.method }
            guard !line.path.isEmpty || value[0] == "/" else { return }
            (request.path, ranks.route) = (line.path.isEmpty ? value : line.path, LogField.pathRank)
        case .method: request.method = value
        case .status(let rank):
            if rank < ranks.status, request.setStatus(value) { ranks.status = rank }
        case .level:
            request.hasErrorLevel =
                value.equalsIgnoringCase("error") || value.equalsIgnoringCase("fatal")
                || value.equalsIgnoringCase("critical") || value.equalsIgnoringCase("panic")
        case .moment:
            if request.moment == nil { request.moment = LoggedRequest.moment(value) }
        }
    }
}
