import AgentRuntime
import AnalysisKit

/// What the fields of a JSON log say, by the names that the usual libraries and proxies give them.
enum LogField: Sendable {
    case duration(DurationUnit?)
    /// The lesser rank names the route better.
    case route(rank: Int)
    case method
    case status
    case level
    case moment
    /// Has such fields inside: `req.url`, `http.response.status`.
    case group

    /// Nil for a field that says nothing about a request.
    /// - Parameter name: of a path in dots, the last part counts.
    init?(_ name: String) {
        let last = name.utf8.lastIndex(of: 46).map { name.utf8[name.utf8.index(after: $0)...] } ?? name.utf8[...]
        let letters = last.lazy.filter { Ascii.isLetter($0) || $0 >= 128 }.map(Ascii.lowercased)
        guard let field = Self.byName[String(decoding: letters, as: UTF8.self)] else { return nil }
        self = field
    }

    private static let byName: [String: LogField] = {
        var fields: [String: LogField] = [:]
        func add(_ field: LogField, _ names: String) {
            for name in names.split(separator: " ") { fields[String(name)] = field }
        }
        add(.route(rank: 0), "route httproute endpoint")
        add(.route(rank: 1), "path uri url requestpath requesturi httptarget urlpath")
        add(.route(rank: 2), "operation operationname event message msg name")
        add(.method, "method requestmethod httpmethod verb")
        add(.status, "status statuscode httpstatus httpstatuscode responsestatus downstreamstatus")
        add(.level, "level severity loglevel")
        add(.moment, "time ts timestamp date datetime starttime timelocal")
        add(.group, "req request res response http httprequest httpresponse")
        add(.group, "data fields attributes labels context metadata")
        for name in [
            "duration", "latency", "elapsed", "took", "elapsedtime", "processingtime", "responsetime", "requesttime",
        ] {
            fields[name] = .duration(nil)
            for suffix in [
                "s", "sec", "seconds", "ms", "millis", "milliseconds", "us", "micros", "microseconds", "ns", "nanos",
                "nanoseconds",
            ] {
                fields[name + suffix] = .duration(DurationUnit(suffix: suffix))
            }
        }
        // nginx and pino have their own units.
        (fields["requesttime"], fields["responsetime"]) = (.duration(.seconds), .duration(.milliseconds))
        return fields
    }()
}

extension LoggedRequest {
    /// A line that is a JSON object with a duration and something that names the request.
    init?(jsonLine line: ArraySlice<UInt8>) {
        guard line.first(where: { !Ascii.isSpace($0) }) == Ascii.openBrace,
            let found = try? AgentJSON.decode(Fields.self, from: line), let duration = found.duration,
            let route = found.route?.text
        else { return nil }
        self.init(
            route: found.method.map { "\($0) \(route)" } ?? route, duration: duration, isError: found.isError,
            moment: found.moment)
    }

    /// Reads only the fields that count: logs are long, and most of a line is about something else.
    private struct Fields: Decodable {
        var duration: LoggedDuration?
        var route: (rank: Int, text: String)?
        var method: String?
        var isError = false
        var moment: Double?

        private struct Name: CodingKey {
            let stringValue: String
            var intValue: Int? { nil }
            init(stringValue: String) { self.stringValue = stringValue }
            init?(intValue: Int) { nil }
        }

        init(from decoder: any Decoder) throws {
            read(try decoder.container(keyedBy: Name.self), depth: 0)
        }

        private mutating func read(_ members: KeyedDecodingContainer<Name>, depth: Int) {
            // By name, so that of two durations it is the same one in every line.
            for name in members.allKeys.sorted(by: { $0.stringValue < $1.stringValue }) {
                guard let field = LogField(name.stringValue) else { continue }
                if case .group = field {
                    guard depth < 2, let inner = try? members.nestedContainer(keyedBy: Name.self, forKey: name) else {
                        continue
                    }
                    read(inner, depth: depth + 1)
                } else {
                    take(field, text: try? members.decode(String.self, forKey: name)) {
                        try? members.decode(Double.self, forKey: name)
                    }
                }
            }
        }

        private mutating func take(_ field: LogField, text: String?, number: () -> Double?) {
            switch field {
            case .duration(let unit):
                guard duration == nil else { return }
                let written = text.flatMap { LoggedDuration($0) }
                duration =
                    written.flatMap { LoggedDuration($0.value, $0.unit ?? unit) }
                    ?? number().flatMap { LoggedDuration($0, unit) }
            case .route(let rank):
                guard let text, !text.isEmpty, rank < route?.rank ?? .max else { return }
                route = (rank, rank == 1 ? RoutePattern.of(text) : text.shortened(toBytes: 120))
            case .method: method = text?.uppercased().shortened(toBytes: 20)
            case .status:
                let status = text.flatMap { Double($0) } ?? number()
                if let status, (500..<600).contains(status) { isError = true }
            case .level:
                if ["error", "fatal", "critical", "panic"].contains(text?.lowercased() ?? "") { isError = true }
            case .moment:
                guard moment == nil else { return }
                moment = text.flatMap { LogMoment.iso(Array($0.utf8)[...]) } ?? number().flatMap(LogMoment.epoch)
            case .group: break
            }
        }
    }
}
