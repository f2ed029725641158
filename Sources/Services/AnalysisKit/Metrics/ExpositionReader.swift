import TextEncoding

/// Reads an exposition line by line. A refused line costs no more than itself here: the others are judged as well.
public struct ExpositionReader {
    private var exposition: Exposition
    private let limits: Limits
    /// Where each metric stands in `exposition.families`.
    private var places: [String: Int] = [:]
    private var types: [String: MetricType]
    /// The types come from elsewhere, and those of the text do not count.
    private let knowsTypes: Bool
    /// The metric whose lines are being read, and the name of its last sample.
    private var current = (family: "", sample: "")
    private var scattered: Set<String> = []
    private var samples = 0
    private var hasEnded = false

    /// Blocks: for tool threads.
    /// - Parameter types: where they are known already, as by a server that has forgotten them in its own exposition.
    public static func read(
        _ bytes: [UInt8], as format: Exposition.Format, types: [String: MetricType] = [:], limits: Limits,
        interrupt: Interrupt
    ) throws(AgentError) -> Exposition {
        var reader = ExpositionReader(exposition: Exposition(format: format), limits: limits, types: types)
        var lines = bytes.split(separator: Ascii.newline, omittingEmptySubsequences: false)[...]
        if lines.last?.isEmpty == true { lines.removeLast() }
        for (place, line) in lines.enumerated() {
            if place.isMultiple(of: 4_096) { try interrupt.check() }
            reader.take(line, place + 1)
        }
        if format == .openMetrics, !reader.hasEnded {
            reader.refuse(lines.count, "the last line must be # EOF: the exposition may be cut")
        }
        return reader.exposition
    }

    private init(exposition: Exposition, limits: Limits, types: [String: MetricType]) {
        self.exposition = exposition
        self.limits = limits
        self.types = types
        knowsTypes = !types.isEmpty
    }

    private mutating func refuse(_ line: Int, _ reason: String, isFatal: Bool = true) {
        exposition.faults.append(Exposition.Fault(line: max(1, line), reason: reason, isFatal: isFatal))
    }

    private mutating func take(_ whole: ArraySlice<UInt8>, _ number: Int) {
        let isStrict = exposition.format == .openMetrics
        // In the text format blanks may stand before a comment and behind a sample, not the other way round.
        let start = isStrict ? whole : whole.drop { $0 == Ascii.space || $0 == 9 }
        let line = isStrict ? whole : whole.withoutTrailingBlanks
        if hasEnded { return refuse(number, "something stands behind # EOF") }
        guard !line.isEmpty else {
            if isStrict { refuse(number, "an empty line") }
            return
        }
        do throws(ExpositionLine.Refusal) {
            if start.first == Ascii.hash {
                try comment(start.dropFirst(), number)
            } else {
                var reader = ExpositionLine(line, format: exposition.format)
                var sample = try reader.sample()
                sample.line = number
                add(sample)
            }
        } catch {
            refuse(number, "\(error.reason): \(String(decoding: line, as: UTF8.self).shortened(toBytes: 120))")
        }
    }

    // MARK: Descriptions

    private mutating func comment(_ text: ArraySlice<UInt8>, _ number: Int) throws(ExpositionLine.Refusal) {
        var reader = ExpositionLine(text, format: exposition.format)
        try reader.separator()
        let keyword = reader.word()
        if exposition.format == .openMetrics {
            if keyword == "EOF", reader.remaining.isEmpty {
                hasEnded = true
                return
            }
            guard ["HELP", "TYPE", "UNIT"].contains(keyword) else {
                throw ExpositionLine.Refusal(reason: "OpenMetrics has no comments")
            }
        }
        guard keyword == "HELP" || keyword == "TYPE" || keyword == "UNIT" && exposition.format == .openMetrics else {
            return
        }
        // In the text format a keyword alone is a comment like any other.
        if reader.remaining.isEmpty, exposition.format == .prometheusText { return }
        try reader.separator()
        let name = try reader.quotableName()
        guard !name.isEmpty else { throw ExpositionLine.Refusal(reason: "\(keyword) names no metric") }
        if !reader.remaining.isEmpty { try reader.separator() }
        let value = reader.remaining
        switch keyword {
        case "HELP": describe(name, value.trimmed, number)
        case "TYPE": try type(name, value, number)
        default:
            guard value.isEmpty || name.hasSuffix("_\(value)") else {
                throw ExpositionLine.Refusal(reason: "the name does not end with its unit \(value)")
            }
        }
    }

    private mutating func describe(_ name: String, _ help: String, _ number: Int) {
        let place = family(name, line: number)
        if exposition.families[place].help != nil { refuse(number, "a second HELP for \(name)", isFatal: false) }
        exposition.families[place].help = help
    }

    private mutating func type(_ name: String, _ text: String, _ number: Int) throws(ExpositionLine.Refusal) {
        guard let type = MetricType(rawValue: text), type.isKnown(to: exposition.format) else {
            throw ExpositionLine.Refusal(reason: "'\(text.shortened(toBytes: 40))' is no type of a metric")
        }
        guard !knowsTypes else { return }
        let place = family(name, line: number)
        if exposition.families[place].type != nil { refuse(number, "a second TYPE for \(name)", isFatal: false) }
        if !exposition.families[place].samples.isEmpty {
            refuse(number, "the TYPE of \(name) stands behind its samples", isFatal: false)
        }
        exposition.families[place].type = type
        types[name] = type
        // What the next sample belongs to may have changed.
        current.sample = ""
    }

    // MARK: Samples

    private mutating func add(_ sample: MetricSample) {
        guard samples < limits.metricSamples else {
            exposition.omittedSamples += 1
            return
        }
        samples += 1
        let name = sample.name == current.sample ? current.family : familyName(of: sample.name)
        let place = family(name, line: sample.line)
        current.sample = sample.name
        exposition.families[place].samples.append(sample)
    }

    private func familyName(of sample: String) -> String {
        if let type = types[sample], type.endings.contains("") { return sample }
        let endings = ["_bucket", "_sum", "_count", "_total", "_created", "_gsum", "_gcount", "_info"]
        for ending in endings where sample.hasSuffix(ending) {
            let name = String(sample.dropLast(ending.count))
            if types[name]?.endings.contains(ending) == true { return name }
        }
        return sample
    }

    /// The place of a metric, made where it is new.
    private mutating func family(_ name: String, line: Int) -> Int {
        defer { if name != current.family { current = (name, "") } }
        if let place = places[name] {
            if name != current.family, scattered.insert(name).inserted {
                refuse(line, "the lines of \(name) do not stand together", isFatal: false)
            }
            return place
        }
        places[name] = exposition.families.count
        exposition.families.append(MetricFamily(name: name, type: types[name], line: line))
        return exposition.families.count - 1
    }
}

extension ArraySlice<UInt8> {
    /// Without spaces and tabs at the end.
    fileprivate var withoutTrailingBlanks: ArraySlice<UInt8> {
        var slice = self
        while let last = slice.last, last == Ascii.space || last == 9 { slice.removeLast() }
        return slice
    }
}
