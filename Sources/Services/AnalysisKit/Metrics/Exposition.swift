/// What an endpoint exposes, in the text format of Prometheus (version 0.0.4) or in OpenMetrics (1.0).
///
/// The formats: https://prometheus.io/docs/instrumenting/exposition_formats/ and https://prometheus.io/docs/specs/om/
public struct Exposition: Sendable {
    public enum Format: Sendable { case prometheusText, openMetrics }

    /// A line that the format does not allow.
    public struct Fault: Sendable {
        public var line: Int
        public var reason: String
        /// Prometheus takes nothing of the whole scrape. Else it takes the line, and other readers may not.
        public var isFatal: Bool
    }

    public let format: Format
    /// In the order of their first lines.
    public var families: [MetricFamily] = []
    public var faults: [Fault] = []
    /// Samples beyond the limit, which were not kept.
    public var omittedSamples = 0

    public var sampleCount: Int { families.reduce(0) { $0 + $1.samples.count } }
}

/// One metric: all samples that are described together.
public struct MetricFamily: Sendable {
    /// Without the endings of its samples: `http_request_duration_seconds`.
    public var name: String
    public var type: MetricType?
    public var help: String?
    /// The first line about it.
    public var line: Int
    public var samples: [MetricSample] = []

    /// Made by the libraries for their language and process: the application has no say in their names.
    public var isFromLibrary: Bool {
        ["go_", "process_", "python_", "jvm_", "nodejs_", "dotnet_", "ruby_", "promhttp_"].contains(
            where: name.hasPrefix)
    }
}

public enum MetricType: String, Sendable, CaseIterable {
    case counter, gauge, histogram, summary, untyped
    case unknown, info
    case gaugeHistogram = "gaugehistogram"
    case stateSet = "stateset"

    /// What the names of its samples may add to the name of the metric.
    var endings: [String] {
        switch self {
        case .counter: ["", "_total", "_created"]
        case .gauge, .untyped, .unknown, .stateSet: [""]
        case .histogram: ["_bucket", "_sum", "_count", "_created"]
        case .gaugeHistogram: ["_bucket", "_gsum", "_gcount"]
        case .summary: ["", "_sum", "_count", "_created"]
        case .info: ["", "_info"]
        }
    }

    func isKnown(to format: Exposition.Format) -> Bool {
        switch self {
        case .counter, .gauge, .histogram, .summary: true
        case .untyped: format == .prometheusText
        case .unknown, .info, .gaugeHistogram, .stateSet: format == .openMetrics
        }
    }
}

public struct MetricLabel: Sendable, Hashable {
    public var name: String
    public var value: String
}

public struct MetricSample: Sendable {
    public var name: String
    /// In the order of the line.
    public var labels: [MetricLabel]
    public var value: Double
    /// Seconds since 1970, where the endpoint sets the time itself.
    public var timestamp: Double?
    public var line = 0

    public func label(_ name: String) -> String? { labels.first { $0.name == name }?.value }

    /// Name and labels, the same for every order of the labels.
    public func series(without label: String? = nil) -> String {
        let labels = self.labels.filter { $0.name != label }.sorted { $0.name < $1.name }
        return ([name] + labels.flatMap { [$0.name, $0.value] }).joined(separator: "\u{0}")
    }
}

extension Exposition {
    /// True for an answer that holds metrics, whatever its type says.
    public static func isRecognised(in body: [UInt8], mediaType: String) -> Bool {
        if mediaType == "application/openmetrics-text" { return true }
        let lines = body.prefix(64 * 1024).split(separator: Ascii.newline).prefix(100)
        for line in lines.map({ $0.drop(while: Ascii.isSpace) }) where !line.isEmpty {
            if line.first == Ascii.hash {
                if ["# HELP ", "# TYPE "].contains(where: { line.starts(with: $0.utf8) }) { return true }
                continue
            }
            var reader = ExpositionLine(line, format: .prometheusText)
            return (try? reader.sample()) != nil
        }
        return false
    }

    /// As the answer's type says.
    public static func format(of mediaType: String) -> Format {
        mediaType == "application/openmetrics-text" ? .openMetrics : .prometheusText
    }
}
