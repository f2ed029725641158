import AnalysisKit

/// What can be wrong with exposed metrics. Sources: https://prometheus.io/docs/practices/naming/ and the two formats.
enum MetricRules {
    // MARK: The exposition

    static let refused = Rule(
        id: "metrics.refused", severity: .high, certainty: .measured, title: "A line that Prometheus refuses",
        description: "One such line costs the whole scrape: none of the metrics arrives.",
        remediation: "Write expositions with a client library, and check them with `promtool check metrics`.")
    static let disorder = Rule(
        id: "metrics.disorder", severity: .medium, certainty: .measured, title: "Lines out of order",
        description: "Prometheus accepts them, but other parsers of the format reject them.",
        remediation: "Write HELP and TYPE once, before the samples, and all lines of a metric together.")
    static let mediaType = Rule(
        id: "metrics.media-type", severity: .high, certainty: .measured, title: "Metrics under another type",
        description: "Since version 3 Prometheus fails a scrape whose Content-Type is missing or no exposition format.",
        remediation: "Send Content-Type: text/plain; version=0.0.4 with the metrics.")
    static let duplicate = Rule(
        id: "metric.duplicate", severity: .high, certainty: .measured, title: "The same series twice",
        description: "Prometheus keeps one of the two values and drops the other.",
        remediation: "Write every combination of name and labels once.")

    // MARK: Names and descriptions

    static let noType = Rule(
        id: "metric.no-type", severity: .low, certainty: .measured, title: "A metric without a type",
        description: "Neither people nor tools know whether to take its rate.",
        remediation: "Describe every metric with a TYPE line.")
    static let noHelp = Rule(
        id: "metric.no-help", severity: .low, certainty: .measured, title: "A metric without a description",
        description: "Users have to read the source to learn what it measures.",
        remediation: "Describe every metric with a HELP line.")
    static let counterName = Rule(
        id: "metric.counter-name", severity: .low, certainty: .measured, title: "A counter that does not end in _total",
        description: "By this ending people and tools tell counters from gauges; OpenMetrics demands it.",
        remediation: "Let the names of counters end in _total, and only those.")
    static let gaugeTotal = Rule(
        id: "metric.gauge-total", severity: .medium, certainty: .measured, title: "A _total that is no counter",
        description: "People will take its rate, which is wrong for everything that can fall.",
        remediation: "Keep the ending _total for counters.")
    static let unit = Rule(
        id: "metric.unit", severity: .low, certainty: .likely, title: "Not in the base unit",
        description: "Metrics in different units cannot be compared or drawn together without a factor.",
        remediation: "Use base units: seconds, bytes, ratios from 0 to 1, degrees Celsius.")
    static let noUnit = Rule(
        id: "metric.no-unit", severity: .low, certainty: .likely, title: "A duration without a unit",
        description: "The name does not show whether the unit is seconds or milliseconds.",
        remediation: "End the name with its unit, such as _seconds.")
    static let name = Rule(
        id: "metric.name", severity: .low, certainty: .measured, title: "An unusual name",
        description:
            "Colons belong to recorded series, words are parted by _, and the type does not belong in the name.",
        remediation: "Name metrics like http_requests_total: lower case, words parted by _.")

    // MARK: Labels

    static let cardinality = Rule(
        id: "metric.cardinality", severity: .medium, certainty: .measured, title: "High-cardinality metric",
        description: "Each combination of labels is a series of its own, which Prometheus keeps in memory.",
        remediation: "Drop the label with the most values, or log its value instead.")
    static let unboundedLabel = Rule(
        id: "metric.unbounded-label", severity: .high, certainty: .likely, title: "A label without a bound",
        description: "Every user, session or order creates new series, until Prometheus runs out of memory.",
        remediation: "Keep ids and addresses of people out of labels: they belong in logs and traces.")
    static let targetLabel = Rule(
        id: "metric.target-label", severity: .low, certainty: .likely, title: "A label that Prometheus sets itself",
        description: "Prometheus names the target with job and instance, and renames yours to exported_….",
        remediation: "Leave the labels job and instance to Prometheus.")
    static let unevenLabels = Rule(
        id: "metric.uneven-labels", severity: .low, certainty: .likely, title: "Series with different labels",
        description: "Sums by a label miss the series that do not have it.",
        remediation: "Give all series of a metric the same labels; an empty value is allowed.")

    // MARK: Values

    static let counterValue = Rule(
        id: "metric.counter-value", severity: .high, certainty: .measured, title: "A counter that counts nothing",
        description: "A counter begins at 0 and grows. Rates of anything else are wrong.",
        remediation: "Use a gauge for what can be negative or has no value.")
    static let infinity = Rule(
        id: "metric.histogram-infinity", severity: .high, certainty: .measured, title: "A histogram without +Inf",
        description: "histogram_quantile returns nothing, for no bucket holds the observations above the last bound.",
        remediation: "End every histogram with a bucket le=\"+Inf\" that equals its _count.")
    static let histogram = Rule(
        id: "metric.histogram", severity: .high, certainty: .measured, title: "A histogram that contradicts itself",
        description: "Each bucket holds all observations up to its bound, so none is smaller than the one before.",
        remediation: "Write histograms with a client library.")
    static let timestamp = Rule(
        id: "metric.timestamp", severity: .low, certainty: .measured, title: "A metric with a time of its own",
        description: "When such a series ends, its last value stays for five minutes as if nothing had happened.",
        remediation: "Leave the time to Prometheus, unless you pass on what others have measured.")
    static let timestampUnit = Rule(
        id: "metric.timestamp-unit", severity: .high, certainty: .measured, title: "A time in the wrong unit",
        description: "It lies decades away, and Prometheus drops the sample.",
        remediation: "Times are milliseconds in the text format, and seconds in OpenMetrics.")
}
