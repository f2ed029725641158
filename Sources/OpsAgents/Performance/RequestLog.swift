import AgentRuntime
import AnalysisKit
import JSON

/// The requests of all the logs that a task names, in the order of time.
struct RequestLog {
    struct Entry {
        /// In `files`.
        var file: Int32
        /// From 1.
        var line: Int32
        /// In `routes`.
        var route: Int32
        var isError: Bool
        /// In seconds since 1970; for a log that has no times, the number of the entry.
        var moment: Double
        var milliseconds: Double
    }

    private(set) var files: [SourceFile] = []
    private(set) var routes: [String] = []
    private(set) var entries: [Entry] = []
    /// Requests beyond the limit.
    private(set) var omitted = 0
    /// How durations without a unit were read.
    private(set) var assumedUnits: Set<DurationUnit> = []
    /// Every entry has a real time.
    private(set) var hasMoments = true

    private var places: [String: Int32] = [:]

    /// Lines at the beginning of a file by which it is known.
    private static let sample = 100

    init(_ sources: Sources) throws(AgentError) {
        let unit = sources.arguments["duration_unit"]?.stringValue.flatMap { DurationUnit(rawValue: $0.lowercased()) }
        for file in sources.files where !file.language.isProgramming {
            try add(file, unit: unit, sources)
        }
        entries.sort { ($0.moment, $0.file, $0.line) < ($1.moment, $1.file, $1.line) }
    }

    private mutating func add(_ file: SourceFile, unit: DurationUnit?, _ sources: Sources) throws(AgentError) {
        var withoutUnit: [Int] = []
        var isJSON = false
        let first = entries.count
        for place in file.lineStarts.indices {
            if place.isMultiple(of: 1_024) { try sources.interrupt.check() }
            if place == Self.sample, entries.count == first { return }
            let line = file.lineBytes(place + 1)
            guard let request = LoggedRequest(accessLogLine: line) ?? LoggedRequest(jsonLine: line) else {
                continue
            }
            guard entries.count < sources.limits.ops.loggedRequests else {
                omitted += 1
                continue
            }
            if line.first(where: { !Ascii.isSpace($0) }) == Ascii.openBrace { isJSON = true }
            if request.moment == nil { hasMoments = false }
            let known = request.duration.unit
            if known == nil { withoutUnit.append(entries.count) }
            entries.append(
                Entry(
                    file: Int32(files.count), line: Int32(place + 1),
                    route: self.place(of: request.route, limit: sources.limits.ops.loggedRoutes),
                    isError: request.isError,
                    moment: request.moment ?? Double(entries.count),
                    milliseconds: request.duration.value * (known?.inMilliseconds ?? 1)))
        }
        guard entries.count > first else { return }
        files.append(file)
        guard !withoutUnit.isEmpty else { return }
        let assumed = unit ?? LoggedDuration.unit(of: withoutUnit.map { entries[$0].milliseconds }, inJSON: isJSON)
        if unit == nil { assumedUnits.insert(assumed) }
        for index in withoutUnit { entries[index].milliseconds *= assumed.inMilliseconds }
    }

    /// One route has the requests of all those beyond the limit.
    private mutating func place(of route: String, limit: Int) -> Int32 {
        if let known = places[route] { return known }
        let name = routes.count < limit ? route : "other routes"
        if let known = places[name] { return known }
        routes.append(name)
        places[name] = Int32(routes.count - 1)
        return Int32(routes.count - 1)
    }
}

/// When the durations of one route have moved to another level.
struct LatencyShift {
    /// The first of the later durations.
    var position: Int
    var before: Double
    var after: Double

    /// Fewer on one side differ by chance.
    private static let enough = 50
    /// Longer series are thinned out to so many.
    private static let compared = 2_000

    /// The split into before and after where the two differ most (the greatest distance of Kolmogorov and Smirnov), if later
    /// durations are really longer: nearly all of them, by half and by more than a few milliseconds.
    /// - Parameter durations: in the order of time, in milliseconds.
    init?(_ durations: [Double]) {
        guard durations.count >= 2 * Self.enough else { return nil }
        let stride = (durations.count + Self.compared - 1) / Self.compared
        let values = Swift.stride(from: 0, to: durations.count, by: stride).map { durations[$0] }
        let margin = max(1, min(Self.enough, values.count / 4))
        func distance(_ split: Int) -> Double {
            Statistics.distance(values[..<split].sorted(), values[split...].sorted())
        }
        var step = max(1, values.count / 20)
        var candidates = margin...(values.count - margin)
        var best = (split: margin, distance: 0.0)
        while true {
            for split in Swift.stride(from: candidates.lowerBound, through: candidates.upperBound, by: step) {
                let distance = distance(split)
                if distance > best.distance { best = (split, distance) }
            }
            guard step > 1 else { break }
            candidates = max(margin, best.split - step)...min(values.count - margin, best.split + step)
            step = max(1, step / 10)
        }
        guard best.distance >= 0.5 else { return nil }
        before = Statistics.median(values[..<best.split].sorted())
        after = Statistics.median(values[best.split...].sorted())
        position = best.split * stride
        guard after >= 1.5 * before, after - before >= 10 else { return nil }
    }
}
