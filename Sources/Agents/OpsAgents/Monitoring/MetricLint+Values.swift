import AnalysisKit

extension MetricLint {
    /// Times before 1973 and after 5138 are written in the wrong unit.
    private static let plausibleSeconds = 1e8...1e11

    /// What the samples say.
    func values(_ family: MetricFamily) -> [Finding] {
        var findings: [Finding] = []
        var seen: [String: Int] = [:]
        for sample in family.samples {
            let series = sample.series() + (sample.timestamp.map { "\u{0}\($0)" } ?? "")
            if let line = seen[series] {
                findings.append(
                    finding(MetricRules.duplicate, family, line: sample.line, "\(sample.name) as on line \(line)"))
            } else {
                seen[series] = sample.line
            }
        }
        if family.type == .counter, let wrong = family.samples.first(where: { !($0.value >= 0) }) {
            findings.append(finding(MetricRules.counterValue, family, line: wrong.line, "\(wrong.name) \(wrong.value)"))
        }
        if let timed = family.samples.first(where: { $0.timestamp != nil }), let seconds = timed.timestamp {
            let rule = Self.plausibleSeconds.contains(seconds) ? MetricRules.timestamp : MetricRules.timestampUnit
            findings.append(
                finding(rule, family, line: timed.line, "\(timed.name) at \(Day.text(Int64(clamping: seconds)))"))
        }
        return findings
    }

    // MARK: Histograms

    private struct Histogram {
        var buckets: [(bound: Double, count: Double, line: Int)] = []
        var count: Double?
        var line: Int
    }

    /// One finding a rule for each metric: what one of its series lacks, the others lack as well.
    func histograms(_ family: MetricFamily) -> [Finding] {
        guard family.type == .histogram else { return [] }
        var found: [String: Finding] = [:]
        func add(_ rule: Rule, _ line: Int, _ evidence: String) {
            if found[rule.id] == nil {
                found[rule.id] = finding(rule, family, line: line, "\(family.name) \(evidence)")
            }
        }
        for histogram in series(of: family, refuse: { add(MetricRules.histogram, $0, "has a bucket without a bound") })
        {
            let buckets = histogram.buckets.sorted { $0.bound < $1.bound }
            for (lower, upper) in zip(buckets, buckets.dropFirst()) where upper.count < lower.count {
                let bounds =
                    "le=\"\(Significant.text(upper.bound))\" holds less than le=\"\(Significant.text(lower.bound))\""
                add(MetricRules.histogram, upper.line, "\(bounds): \(upper.count) < \(lower.count)")
            }
            guard let last = buckets.last, last.bound == .infinity else {
                add(MetricRules.infinity, histogram.line, "has no bucket le=\"+Inf\"")
                continue
            }
            if let count = histogram.count, count != last.count {
                add(
                    MetricRules.histogram, last.line,
                    "has \(last.count) observations up to +Inf and a _count of \(count)")
            }
        }
        return found.values.sorted { $0.rule < $1.rule }
    }

    private func series(of family: MetricFamily, refuse: (Int) -> Void) -> [Histogram] {
        var histograms: [Histogram] = []
        var places: [String: Int] = [:]
        for sample in family.samples {
            let isBucket = sample.name.hasSuffix("_bucket")
            guard isBucket || sample.name.hasSuffix("_count") else { continue }
            var named = sample
            named.name = family.name
            let key = named.series(without: "le")
            let place = places[key] ?? histograms.count
            if place == histograms.count {
                places[key] = place
                histograms.append(Histogram(line: sample.line))
            }
            if !isBucket {
                histograms[place].count = sample.value
            } else if let bound = sample.label("le").flatMap(Double.init(metric:)) {
                histograms[place].buckets.append((bound, sample.value, sample.line))
            } else {
                refuse(sample.line)
            }
        }
        return histograms
    }
}

extension Int64 {
    /// The nearest whole number; 0 for what is none.
    fileprivate init(clamping value: Double) {
        self = value.isNaN ? 0 : Int64(exactly: value.rounded()) ?? (value < 0 ? .min : .max)
    }
}
