import AnalysisKit

/// Where the duration is among the fields that a server's configuration has added to the Common Log Format.
struct TrailingDuration {
    enum Place: Hashable {
        case named([UInt8])
        /// Among the fields without a name, from 0.
        case position(Int)
    }

    enum Choice {
        /// With a note if the choice is an inference.
        case found(TrailingDuration, note: String?)
        /// Numbers that may or may not be durations.
        case ambiguous(example: String)
        case none
    }

    private struct Candidate {
        var place: Place
        var example: String
        var durations: [LoggedDuration] = []
        /// Values with three or more decimals, as nginx writes times.
        var precise: Int = 0
        /// The values of GET requests, whose length is small.
        var ofGets: [Double] = []
        /// Values that exceed the size of the response by about the length of its headers.
        var nearSize: Int = 0

        var values: [Double] { durations.map(\.value) }
        var unit: DurationUnit? { durations.first?.unit }
    }

    let place: Place
    var unit: DurationUnit?

    func duration(in line: Bytes, from start: Int) -> LoggedDuration? {
        var (tokens, position) = (LogTokens(line, from: start), 0)
        while let (name, value) = tokens.next() {
            switch place {
            case .named(let wanted): guard name.count == wanted.count, name.elementsEqual(wanted) else { continue }
            case .position(let wanted):
                guard name.isEmpty else { continue }
                position += 1
                guard position > wanted else { continue }
            }
            return Self.duration(value).flatMap { LoggedDuration($0.value, $0.unit ?? unit) }
        }
        return nil
    }

    /// - Parameters:
    ///   - lines: sample lines, each with the position behind its size field.
    ///   - isExpected: the task names a unit, so a single number is the duration.
    static func choose(in lines: [(line: Bytes, end: Int, isGet: Bool)], isExpected: Bool) -> Choice {
        let all = candidates(in: lines)
        let named = all.compactMap { candidate -> (rank: Int, duration: TrailingDuration)? in
            guard case .named(let name) = candidate.place,
                case .duration(let unit, let rank)? = LogField(String(decoding: name, as: UTF8.self), inText: true)
            else { return nil }
            return (rank, TrailingDuration(place: candidate.place, unit: unit))
        }
        if let best = named.min(by: { $0.rank < $1.rank }), best.rank < LogField.upstreamRank {
            return .found(best.duration, note: nil)
        }
        // The request's time includes the times of its upstream servers, so it is the longest.
        let timed = all.filter {
            $0.unit != nil || ($0.precise == $0.durations.count && $0.values.allSatisfy { $0 < 1e6 })
        }
        func total(_ candidate: Candidate) -> Double {
            candidate.durations.reduce(0) { $0 + $1.value * ($1.unit ?? .seconds).inMilliseconds }
        }
        if let longest = timed.max(by: { total($0) < total($1) }) {
            let note =
                timed.count > 1
                ? "Of several times on each line, the longest (such as \(longest.example)) was used" : nil
            return .found(TrailingDuration(place: longest.place, unit: longest.unit), note: note)
        }
        let numbers = all.filter { candidate in
            guard case .position = candidate.place else { return false }
            return isExpected || lines.count < 10 || !isCounter(candidate)
        }
        let likely = isExpected && numbers.count == 1 ? numbers : numbers.filter(isMicroseconds)
        guard likely.count == 1 else { return numbers.first.map { .ambiguous(example: $0.example) } ?? .none }
        let note = "The unnamed number (such as \(likely[0].example)) was taken for the duration"
        return .found(TrailingDuration(place: likely[0].place), note: isExpected && numbers.count == 1 ? nil : note)
    }

    private static func candidates(in lines: [(line: Bytes, end: Int, isGet: Bool)]) -> [Candidate] {
        var (found, indices, rejected): ([Candidate], [Place: Int], [Place: Int]) = ([], [:], [:])
        for (line, end, isGet) in lines {
            let size =
                Double(String(decoding: line[..<end].reversed().prefix(while: Ascii.isDigit).reversed(), as: UTF8.self))
                ?? 0
            var (tokens, position) = (LogTokens(line, from: end), 0)
            while position < 40, let (name, value) = tokens.next() {
                let place: Place = name.isEmpty ? .position(position) : .named(Array(name))
                if name.isEmpty { position += 1 }
                guard let duration = duration(value) else {
                    if !value.isEmpty, value[0] != "-" { rejected[place, default: 0] += 1 }
                    continue
                }
                let index = indices[place] ?? found.count
                if index == found.count {
                    indices[place] = index
                    found.append(Candidate(place: place, example: value.excerpt(24)))
                }
                found[index].durations.append(duration)
                if let dot = value.position(of: UInt8(ascii: ".")), value.count - dot > 3 { found[index].precise += 1 }
                if isGet { found[index].ofGets.append(duration.value) }
                if (0..<2_000).contains(duration.value - size) { found[index].nearSize += 1 }
            }
        }
        return found.filter { $0.durations.count > 10 * rejected[$0.place, default: 0] }
    }

    /// Also Apache's `%T/%D`.
    private static func duration(_ text: Bytes) -> LoggedDuration? {
        guard let slash = text.position(of: Ascii.slash) else { return LoggedDuration(field: text) }
        guard let seconds = LoggedDuration(field: text.part(0, slash)),
            let micros = LoggedDuration(field: text.part(from: slash + 1)),
            (micros.value / 1e6).rounded(.down) == seconds.value
        else { return nil }
        return LoggedDuration(micros.value, .microseconds)
    }

    /// A constant such as a port, a serial number or a timestamp.
    private static func isCounter(_ candidate: Candidate) -> Bool {
        let values = candidate.values
        let rises = zip(values, values.dropFirst()).count { $0 <= $1 && $1 - $0 < 100 }
        return 10 * rises >= 9 * values.count || values.allSatisfy { $0 > 1e9 }
    }

    /// Too large for the length of a GET request, and neither a client's port nor the response's size.
    private static func isMicroseconds(_ candidate: Candidate) -> Bool {
        let values = candidate.values
        return 20 * candidate.ofGets.count(where: { $0 > 20_000 }) > candidate.ofGets.count
            && values.contains { $0 > 65_535 } && values.allSatisfy { $0 == $0.rounded() }
            && 2 * candidate.nearSize < values.count
    }
}
