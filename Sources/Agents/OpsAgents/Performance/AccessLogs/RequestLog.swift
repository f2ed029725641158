import AgentRuntime
import AnalysisKit
import JSON

/// The requests of all access logs that a task names, read in one pass and in bounded memory.
struct RequestLog {
    /// 16 bytes for each request.
    struct Entry {
        /// In milliseconds; NaN if the request has none.
        var duration: Float
        /// Since 1970; 0 if unknown.
        var second: UInt32
        /// The line, counted through all files.
        var position: UInt32
        /// In `routes`.
        var route: UInt16
        var isError: Bool

        var milliseconds: Double { Double(duration) }
        var isTimed: Bool { !duration.isNaN }
    }

    struct Route {
        let name: String
        /// It stands for the routes beyond the limit, or for lines without a valid request.
        let isMixed: Bool
        var counts = RequestCounts()
        /// See `Entry.position`.
        var slowest: UInt32 = 0
        var firstError: UInt32 = 0
    }

    struct File {
        let path: String
        let format: String
        /// The lines of the files before it.
        let offset: Int
        let lines: Int
        let requests: Int
        /// As stored.
        let size: Int
    }

    /// The layout is detected from the first bytes of a file: more of them if the file is known to be a log.
    private static let sampleBytes: (log: Int, other: Int) = (256 * 1024, 8 * 1024)
    private static let listedNotes: Int = 10

    private(set) var files: [File] = []
    private(set) var routes: [Route] = []
    /// All requests in the order of their lines, or a random sample of them.
    private(set) var entries: [Entry] = []
    private(set) var total = RequestCounts()
    /// In stored bytes.
    private(set) var coverage = Coverage(examined: 0, seen: 0)
    private(set) var notes: [String] = []
    private(set) var skipped = Skipped()
    /// See `Evidence.uncheckedParts`.
    private(set) var uncheckedParts: [String] = []

    private let limits: OpsLimits
    private var sampler = RowSampler()
    private var routeIndices: [UInt64: UInt16] = [:]
    private var routeBytes: [UInt8] = []
    private var lines: Int = 0
    private var undated: Int = 0
    private var tunnels: Int = 0
    private var filesWithoutDurations: [String] = []

    /// How many requests one entry stands for.
    var sampleWeight: Int { sampler.weight }
    var hasMoments: Bool { 100 * undated <= total.requests }

    init(_ sources: LogSources) throws(AgentError) {
        let unit = sources.arguments["duration_unit"]?.stringValue.flatMap { DurationUnit(rawValue: $0.lowercased()) }
        let format = sources.arguments["format"]?.stringValue
        let candidates = try AccessLogParser.candidates(format: format)
        var log = RequestLog(limits: sources.limits.ops)
        let omissions = try sources.forEachFile { file, isTarget throws(AgentError) in
            try log.read(file, isTarget: isTarget, candidates: candidates, unit: unit)
        }
        self = log
        skipped = omissions.skipped
        for failure in omissions.failures { note(failure) }
        uncheckedParts += omissions.failures
        coverage.seen += omissions.failures.count * coverage.seen / max(1, files.count)
        if format != nil, files.isEmpty { note("No line matches parameters.format.") }
        addSummaryNotes()
    }

    private init(limits: OpsLimits) { self.limits = limits }

    func location(of position: UInt32) -> (path: String, line: Int) {
        let file = files.last { $0.offset < position } ?? files[0]
        return (file.path, Int(position) - file.offset)
    }

    /// For each route, the indices of its entries that have a duration.
    func timedEntriesByRoute() -> [[UInt32]] {
        var groups = routes.map { _ in [UInt32]() }
        for (index, route) in routes.enumerated() { groups[index].reserveCapacity(route.counts.timed / sampleWeight) }
        for index in entries.indices where entries[index].isTimed {
            groups[Int(entries[index].route)].append(UInt32(index))
        }
        return groups
    }

    /// Reads a file if it is an access log, and returns the number of bytes that it read.
    private mutating func read(
        _ file: InputFile, isTarget: Bool, candidates: [AccessLogParser], unit: DurationUnit?
    ) throws(AgentError) -> Int {
        let window = try file.text()
        let name = file.path.lowercased().split(separator: "/").last ?? ""
        let isLog = isTarget || name.contains(".log") || name.contains("_log") || name.contains("access")
        let sample = try window.peek(isLog ? Self.sampleBytes.log : Self.sampleBytes.other)
        guard !sample.withUnsafeBufferPointer(\.isBinary),
            let (detected, share) = AccessLogParser.detect(among: candidates, sample: sample, unit: unit),
            isLog || share >= 0.5
        else { return sample.count }
        var parser = detected
        let (offset, before) = (lines, total)
        var unmatched = (count: 0, firstLine: 0)
        var isComplete = true
        do throws(AgentError) {
            while let line = try window.nextLine() {
                lines += 1
                var request = LoggedRequest()
                if parser.read(line, into: &request) || (!parser.isStructured && Self.readCommon(line, into: &request))
                {
                    add(request)
                } else if !parser.isStructured, !line.isEmpty, line[0] != "#" {
                    unmatched = (unmatched.count + 1, unmatched.count == 0 ? lines - offset : unmatched.firstLine)
                }
            }
        } catch {
            guard !error.endsWork else { throw error }
            note("\(error). Its first \(Grouped.many(lines - offset, "line")) were analysed.")
            uncheckedParts.append("\(file.path) after line \(Grouped.count(lines - offset))")
            isComplete = false
        }
        let requests = total.requests - before.requests
        files.append(
            File(
                path: file.path, format: parser.name, offset: offset, lines: lines - offset, requests: requests,
                size: file.size))
        coverage.seen += file.size
        // How much of a damaged or compressed file is missing is not known.
        coverage.examined += isComplete ? file.size : window.bytesRead < file.size ? window.bytesRead : file.size / 2
        for text in parser.notes { note(text) }
        if total.timed == before.timed { filesWithoutDurations.append(file.path) }
        if 10 * unmatched.count > requests {
            uncheckedParts.append("\(Grouped.many(unmatched.count, "line")) of \(file.path) in another format")
        }
        if unmatched.count > 0 {
            note(
                "\(file.path): skipped \(Grouped.many(unmatched.count, "line")) without a request in the \(parser.name) "
                    + "format, the first on line \(unmatched.firstLine).")
        }
        return window.bytesRead
    }

    /// A log whose format has changed still has its requests counted.
    private static func readCommon(_ line: Bytes, into request: inout LoggedRequest) -> Bool {
        request = LoggedRequest()
        return LogTemplate.prefixedCommon.match(line, into: &request) != nil
    }

    private mutating func add(_ request: LoggedRequest) {
        var milliseconds = request.duration.map { $0.value * ($0.unit ?? .milliseconds).inMilliseconds } ?? .nan
        if request.isTunnel, !milliseconds.isNaN {
            milliseconds = .nan
            tunnels += 1
        }
        let (index, position, isError) = (Int(routeIndex(of: request)), UInt32(clamping: lines), request.isError)
        if milliseconds > routes[index].counts.greatest { routes[index].slowest = position }
        if isError, routes[index].counts.errors == 0 { routes[index].firstError = position }
        routes[index].counts.add(milliseconds: milliseconds, isError: isError)
        let second = request.moment.flatMap { (1..<4e9).contains($0) ? UInt32($0) : nil } ?? 0
        if second == 0 { undated += 1 }
        if sampler.selects(total.requests) {
            entries.append(
                Entry(
                    duration: Float(milliseconds), second: second, position: position, route: UInt16(index),
                    isError: isError))
        }
        total.add(milliseconds: milliseconds, isError: isError)
        if entries.count > limits.loggedRequests { entries.keep(sampler.halve(rows: total.requests)) }
        // One allocation of the full size: growing by copying would double the peak.
        if entries.count == 1 << 20 { entries.reserveCapacity(limits.loggedRequests + 1) }
    }

    private mutating func routeIndex(of request: LoggedRequest) -> UInt16 {
        RoutePattern.write(request, to: &routeBytes)
        var hash = routeBytes.withUnsafeBufferPointer { $0.fingerprint }
        if let known = routeIndices[hash] { return known }
        // Scanners request many paths that do not exist, which must not crowd out the real ones.
        let limit = min(limits.loggedRoutes, 65_000)
        let isOther = !routeBytes.isEmpty && routes.count >= ((400..<500).contains(request.status) ? limit / 2 : limit)
        if isOther {
            hash = 0
            if let known = routeIndices[hash] { return known }
        }
        let name =
            isOther
            ? "other routes"
            : routeBytes.isEmpty ? "invalid requests" : routeBytes.withUnsafeBufferPointer { $0.excerpt(140) }
        routeIndices[hash] = UInt16(routes.count)
        routes.append(Route(name: name, isMixed: isOther || routeBytes.isEmpty))
        return UInt16(routes.count - 1)
    }

    private mutating func note(_ text: String) {
        if notes.count < Self.listedNotes, !notes.contains(text) { notes.append(text) }
    }

    private mutating func addSummaryNotes() {
        if let first = filesWithoutDurations.first {
            let others = filesWithoutDurations.count - 1
            let subject = others == 0 ? "\(first) has" : "\(first) and \(Grouped.many(others, "other log")) have"
            uncheckedParts.append("latency, because \(subject) no durations")
            notes.insert(
                "\(subject) no durations, so only requests and errors were counted. Log $request_time (nginx) or %D "
                    + "(Apache), or name the field in parameters.format.", at: 0)
        }
        if sampleWeight > 1 {
            notes.append(
                "Quantiles and the table over time are approximate, from a random sample of "
                    + "\(Grouped.count(entries.count)) requests. The counts and maxima of routes are exact.")
        }
        if tunnels > 0 {
            notes.append("The quantiles leave out \(Grouped.many(tunnels, "WebSocket or tunnel connection")).")
        }
        if routeIndices[0] != nil {
            notes.append("The log has too many routes; further ones were counted as \"other routes\".")
        }
    }
}
