/// The samples of an endpoint in Prometheus's text format, for whoever wants its figures and no judgement.
public struct Scrape: Sendable {
    private var samples: [String: [MetricSample]] = [:]

    /// Lines that are no samples are passed over.
    public init(_ bytes: [UInt8]) {
        for line in bytes.split(separator: Ascii.newline) where line.first != Ascii.hash {
            var reader = ExpositionLine(line, format: .prometheusText)
            if let sample = try? reader.sample() { samples[sample.name, default: []].append(sample) }
        }
    }

    /// As PromQL's `sum(name)`; nil without a sample.
    public func sum(_ name: String) -> Double? { samples[name]?.reduce(0) { $0 + $1.value } }

    /// As PromQL's `sum by (label) (name{other!="value"})`.
    public func sums(
        _ name: String, by label: String, except: (label: String, value: String)? = nil
    ) -> [String: Double] {
        (samples[name] ?? []).reduce(into: [:]) { sums, sample in
            if let except, sample.label(except.label) == except.value { return }
            sums[sample.label(label) ?? "", default: 0] += sample.value
        }
    }
}
