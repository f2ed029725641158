import AnalysisKit

/// The metric by which a service counts its requests and how they ended.
struct RequestMetric: Sendable, Equatable {
    /// `http_requests_total`, or the `_count` of a histogram.
    var name: String
    /// Tells how a request ended: `code`, `status`.
    var label: String
    /// Selects the failed ones: `code=~"5.."`.
    var failures: String

    private static let succeeded: Set<String> = ["ok", "success", "succeeded", "completed", "done"]
    private static let failed: Set<String> = ["error", "failed", "failure", "timeout", "cancelled", "rejected"]

    /// The one that says most about what users get, or nil.
    static func best(of families: [MetricFamily]) -> RequestMetric? {
        let candidates = families.compactMap { family -> (score: Int, metric: RequestMetric)? in
            guard !family.isFromLibrary, !family.name.contains("client") else { return nil }
            guard let metric = RequestMetric(family) else { return nil }
            let weights = [("http", 4), ("request", 2), ("rpc", 1), ("_total", 1)]
            return (weights.reduce(0) { $0 + (metric.name.contains($1.0) ? $1.1 : 0) }, metric)
        }
        let best = candidates.map(\.score).max()
        return candidates.first { $0.score == best }?.metric
    }

    private init?(_ family: MetricFamily) {
        let ending = family.type == .counter ? "_total" : "_count"
        guard [.counter, .histogram, .summary].contains(family.type) else { return nil }
        let samples = family.samples.filter {
            $0.name.hasSuffix(ending) && RuleFileReader.isName($0.name, colons: false)
        }
        guard let name = samples.first?.name else { return nil }
        var values: [String: Set<String>] = [:]
        for label in samples.lazy.flatMap(\.labels) { values[label.name, default: []].insert(label.value) }
        for (label, values) in values.sorted(by: { $0.key < $1.key }) where RuleFileReader.isName(label, colons: false)
        {
            guard let failures = Self.failures(label, values) else { continue }
            (self.name, self.label, self.failures) = (name, label, failures)
            return
        }
        return nil
    }

    private static func failures(_ label: String, _ values: Set<String>) -> String? {
        let areStatusCodes = values.allSatisfy { value in
            value.utf8.count == 3 && "12345".contains(value.prefix(1))
                && (value.dropFirst().lowercased() == "xx" || value.utf8.allSatisfy(Ascii.isDigit))
        }
        if areStatusCodes { return "\(label)=~\"5..\"" }
        let good = values.filter { succeeded.contains($0.lowercased()) }.sorted()
        // Failures need not have happened yet, so they are all that is no success.
        guard !good.isEmpty, values.allSatisfy({ succeeded.union(failed).contains($0.lowercased()) }) else {
            return nil
        }
        return "\(label)!~\"\(good.joined(separator: "|"))\""
    }
}

extension MetricFamily {
    /// The seconds that something took, in buckets.
    var isDuration: Bool {
        type == .histogram && name.hasSuffix("_seconds") && RuleFileReader.isName(name, colons: false)
    }
}
