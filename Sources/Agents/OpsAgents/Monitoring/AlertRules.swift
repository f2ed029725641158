import AnalysisKit

/// What can be wrong with the alerts and recorded series of a rule file.
enum AlertRules {
    static let invalid = Rule(
        id: "rules.invalid", severity: .high, certainty: .measured, title: "Prometheus refuses the rule file",
        description: "A Prometheus does not start with such a file, and on a reload it keeps the old rules.",
        remediation: "Correct what Prometheus refuses, and run `promtool check rules` before every deployment.")
    static let duplicate = Rule(
        id: "rules.duplicate", severity: .medium, certainty: .measured, title: "The same rule twice",
        description: "Two rules have the same name and the same labels: their alerts or series cannot be told apart.",
        remediation: "Remove repeated rules, or tell them apart by their severity.")
    static let recordName = Rule(
        id: "rules.record-name", severity: .low, certainty: .likely, title: "A recorded series named like a metric",
        description:
            "Without a colon the name does not show that the series is recorded, or by which labels it is aggregated.",
        remediation: "Name recorded series level:metric:operations, such as job:http_requests:rate5m.")

    // MARK: What the alert says

    static let noSeverity = Rule(
        id: "alert.no-severity", severity: .medium, certainty: .measured, title: "An alert without a severity",
        description: "Alertmanager cannot decide between a page and a ticket.",
        remediation: "Give every alert a severity label, and route by it.")
    static let noSummary = Rule(
        id: "alert.no-summary", severity: .medium, certainty: .measured, title: "An alert that explains nothing",
        description: "The responder sees only a name and labels, and has to guess what is wrong.",
        remediation: "Say in the annotations summary and description what is broken, for whom, and how badly.")
    static let noRunbook = Rule(
        id: "alert.no-runbook", severity: .low, certainty: .measured, title: "A paging alert without a runbook",
        description: "The responder has no instructions for the first steps.",
        remediation: "Link the first steps in the annotation runbook_url of every alert that pages.")
    static let lostLabel = Rule(
        id: "alert.lost-label", severity: .medium, certainty: .measured, title: "A text with a label that is not there",
        description: "The expression sums this label away, so the text has a gap where it should name what is broken.",
        remediation: "Keep the labels that the annotations name in the `by` of the expression.")
    static let valueInLabel = Rule(
        id: "alert.value-in-label", severity: .high, certainty: .measured, title: "A label that changes with the value",
        description: "Each new value creates a new alert: `for` restarts, and notifications never stop.",
        remediation: "Move the value from the labels to the annotations.")

    // MARK: When the alert fires

    static let noPending = Rule(
        id: "alert.no-for", severity: .low, certainty: .likely, title: "An alert that fires at once",
        description: "A single bad scrape is enough for a notification.",
        remediation: "Say with `for` how long a condition has to hold; `for: 0s` where one moment is enough.")
    static let noThreshold = Rule(
        id: "alert.no-threshold", severity: .high, certainty: .likely, title: "An alert without a condition",
        description: "It fires as long as the series exist, whatever their values are.",
        remediation: "Compare the expression with a threshold; without `bool`, which keeps every series.")
    static let cause = Rule(
        id: "alert.cause", severity: .low, certainty: .possible, title: "A page for a cause, not for a symptom",
        description: "A busy machine may still serve all users well. Pages that need no action are soon ignored.",
        remediation: "Page for what users feel (errors, latency); make tickets or dashboards of load and memory.")
    static let unreachable = Rule(
        id: "alert.unreachable-threshold", severity: .high, certainty: .likely, title: "An alert that can never fire",
        description: "The expression is a share of a whole, and the threshold lies above its maximum.",
        remediation: "Write thresholds of shares as fractions (0.05 for 5 %), or multiply the share by 100.")
    static let zeroDivisor = Rule(
        id: "alert.zero-divisor", severity: .medium, certainty: .likely, title: "A division that may be by zero",
        description: "Where the divisor is 0 the result is infinite, and above every threshold.",
        remediation: "Keep zeros out of the divisor: a / (b > 0).")
}

/// What can be wrong with an expression that Prometheus accepts.
enum PromQLRules {
    static let rawCounter = Rule(
        id: "promql.raw-counter", severity: .medium, certainty: .likely, title: "A threshold for a counter",
        description: "A counter only grows: once above the threshold the alert fires until the next restart.",
        remediation: "Compare how fast counters grow: rate(…[5m]) or increase(…[1h]).")
    static let rateOfGauge = Rule(
        id: "promql.rate-of-gauge", severity: .medium, certainty: .likely, title: "The rate of something that can fall",
        description: "The function treats every decrease as a counter reset and counts the whole value as growth.",
        remediation: "Use delta or deriv for gauges, and rate and increase for counters.")
    static let sumBeforeRate = Rule(
        id: "promql.sum-before-rate", severity: .medium, certainty: .measured, title: "A rate of a sum",
        description:
            "When one of the summed counters restarts, the sum falls and the rate shows a peak that never was.",
        remediation: "First the rate, then the sum: sum(rate(…[5m])).")
    static let lostBuckets = Rule(
        id: "promql.lost-buckets", severity: .high, certainty: .measured, title: "A quantile without its buckets",
        description: "histogram_quantile needs the label le, which the expression sums away: it returns nothing.",
        remediation: "Keep le in the sum below histogram_quantile: sum by (le, job) (rate(…_bucket[5m])).")
    static let quantile = Rule(
        id: "promql.quantile", severity: .high, certainty: .measured, title: "A quantile that does not exist",
        description: "Quantiles lie between 0 and 1; above, the result is infinite.",
        remediation: "Write quantiles as fractions: 0.95 for the 95th percentile.")
    static let literalPattern = Rule(
        id: "promql.literal-pattern", severity: .high, certainty: .likely, title: "A pattern that is compared as text",
        description: "`=` looks for exactly these signs, which no label has: the expression finds nothing.",
        remediation: "Use =~ and !~ for regular expressions.")
}
