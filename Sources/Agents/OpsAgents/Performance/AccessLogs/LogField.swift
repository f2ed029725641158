import AnalysisKit

/// What a named field of a log means, by the names that common servers, proxies and libraries use.
/// If two fields have the same kind, the one with the lower rank counts.
enum LogField: Sendable {
    case duration(DurationUnit?, rank: Int)
    case route(rank: Int)
    case requestLine
    case method
    case status(rank: Int)
    case level
    case moment

    /// The rank of a time that is only a part of the request's.
    static let upstreamRank: Int = 10
    /// The ranks of a route that the log names itself, of a path, and of a message that stands in for both.
    static let (namedRank, pathRank, messageRank): (Int, Int, Int) = (0, 1, 3)

    /// Nil for a field that says nothing about a request.
    /// - Parameters:
    ///   - path: the keys of nested fields are joined by dots.
    ///   - inText: the field is appended to a line of text, where names are shorter.
    init?(_ path: String, inText: Bool = false) {
        let parts = path.split(separator: ".").map { part in
            String(decoding: part.utf8.filter(Ascii.isLetter).map(Ascii.lowercased), as: UTF8.self)
        }
        if let field = Self.byPath[parts.joined(separator: ".")] ?? (inText ? Self.inText[parts.joined()] : nil) {
            self = field
        } else if parts.dropLast().allSatisfy(Self.groups.contains), let field = Self.byName[parts.last ?? ""] {
            self = field
        } else {
            return nil
        }
    }

    private static let groups: Set<String> = [
        "req", "request", "res", "response", "http", "httprequest", "httpresponse", "url", "data", "fields",
        "attributes",
        "labels", "context", "metadata", "jsonpayload", "nginx", "access", "properties", "extra", "span",
    ]

    private static let inText: [String: LogField] = [
        "d": .duration(nil, rank: 3), "time": .duration(nil, rank: 3), "us": .duration(.microseconds, rank: 3),
        "ms": .duration(.milliseconds, rank: 3),
    ]

    private static let byPath: [String: LogField] = [
        // Elastic Common Schema, Kong, Heroku's router
        "event.duration": .duration(.nanoseconds, rank: 0), "url.original": .route(rank: pathRank),
        "latencies.request": .duration(.milliseconds, rank: 0), "service": .duration(nil, rank: 4),
    ]

    private static let byName: [String: LogField] = {
        var fields: [String: LogField] = [:]
        func add(_ field: LogField, _ names: String) {
            for name in names.split(separator: " ") { fields[String(name)] = field }
        }
        add(.route(rank: namedRank), "route httproute endpoint resourcepath")
        add(
            .route(rank: pathRank), "path uri url requestpath requesturi requesturl httptarget httppath httpurl urlpath"
        )
        add(.route(rank: pathRank), "originalurl csuristem clientrequesturi clientrequestpath")
        add(.route(rank: messageRank), "operation operationname event message msg name")
        add(.requestLine, "request httprequest requestline")
        add(.method, "method requestmethod httpmethod verb csmethod clientrequestmethod")
        add(.status(rank: 0), "downstreamstatus edgeresponsestatus elbstatuscode responsecode scstatus")
        add(.status(rank: 1), "status statuscode httpstatus httpstatuscode responsestatus responsestatuscode")
        add(.status(rank: 2), "code response")
        add(.level, "level severity loglevel")
        add(
            .moment,
            "time ts timestamp date datetime starttime startutc startedat timelocal timeiso msec edgestarttimestamp")
        let names =
            "duration latency elapsed took elapsedtime processingtime responsetime requesttime requestduration timetaken"
        let suffixes = "s sec seconds ms msec millis milliseconds us usec micros microseconds ns nanos nanoseconds"
        for name in names.split(separator: " ") {
            fields[String(name)] = .duration(nil, rank: 2)
            for suffix in suffixes.split(separator: " ").map(String.init) {
                fields[name + suffix] = .duration(DurationUnit(suffix: suffix), rank: 0)
            }
        }
        // nginx, Echo, pino, API Gateway and Cloudflare have their own units.
        add(.duration(.seconds, rank: 1), "requesttime rt")
        add(.duration(nil, rank: 0), "latencyhuman")
        add(.duration(.milliseconds, rank: 1), "responselatency edgetimetofirstbytems")
        add(.duration(.seconds, rank: upstreamRank), "upstreamresponsetime urt")
        return fields
    }()
}
