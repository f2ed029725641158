import AnalysisKit

/// Faults of what makes an alert fire.
enum ConditionLint {
    static func problems(_ rule: PrometheusRule, _ query: PromQL) -> [RuleProblem] {
        var problems: [RuleProblem] = []
        let names = query.selectors.map(\.name)
        // `vector(1)` fires always, and is meant to: its silence tells that alerting is broken.
        if !names.isEmpty, !query.hasCondition, !testsPresence(query) {
            var unconditional: Rule = AlertRules.noThreshold
            // Some exporters have a series only while the selected state lasts.
            if query.selectors.contains(where: selectsState) { unconditional.severity = .medium }
            problems.append(RuleProblem(rule: unconditional, evidence: rule.expression.text.onOneLine))
        } else if rule.pending == nil, !names.isEmpty, !isSlow(query), !detectsEvents(query) {
            problems.append(
                RuleProblem(rule: AlertRules.noPending, evidence: "\(rule.expression.text.onOneLine) without for"))
        }
        if rule.isPaging, let cause = names.first(where: isCause), names.allSatisfy(isCause), !testsAbsence(query) {
            problems.append(
                RuleProblem(rule: AlertRules.cause, evidence: "severity \(rule.severity ?? "") for \(cause)"))
        }
        return problems
            + query.parts.compactMap { part in
                guard case .binary(let comparison) = part, [.greater, .greaterOrEqual].contains(comparison.sign) else {
                    return nil
                }
                return problem(comparison, in: query, of: rule)
            }
    }

    /// An info metric has its state in its labels, so selecting by them is the condition. So is counting selected series.
    private static func testsPresence(_ query: PromQL) -> Bool {
        // `and` and `unless` ignore values, so their author means the series' existence.
        if case .binary(let join) = query, [.and, .unless].contains(join.sign), join.left.selectors.contains(where: selectsState) {
            return true
        }
        let counts = query.parts.contains { part in
            guard case .aggregate(let aggregate) = part else { return false }
            return aggregate.name == "count"
        }
        return query.selectors.contains { selector in
            (counts || selector.name.contains("_info") || selector.name.hasSuffix("_metadata"))
                && selectsState(selector)
        }
    }

    private static func selectsState(_ selector: PromQLSelector) -> Bool {
        selector.matchers.contains { !["job", "instance", "namespace", "cluster"].contains($0.label) }
    }

    private static func testsAbsence(_ query: PromQL) -> Bool {
        guard case .call(let function, _) = query else { return false }
        return function.name.hasPrefix("absent")
    }

    /// What looks back over minutes, at other alerts or at a day to come does not fire for one bad scrape.
    private static func isSlow(_ query: PromQL) -> Bool {
        query.selectors.contains {
            ($0.range ?? .zero) >= .seconds(300) || $0.name.contains(":") || $0.name.hasPrefix("ALERTS")
                || $0.name.contains("_ttl_") || $0.name.contains("expir")
        }
            || query.parts.contains { part in
                guard case .call(let function, _) = part else { return false }
                return function.name == "time"
            }
    }

    /// Whether the alert is about an event or a state, such as `increase(failures[1m]) > 0` or `degraded == 1`. Its first
    /// occurrence counts, and `for` could hide it. Only `up` and probes change with a single failed scrape.
    private static func detectsEvents(_ query: PromQL) -> Bool {
        guard !query.selectors.contains(where: { ["up", "probe_success"].contains($0.name) }) else { return false }
        return query.parts.contains { part in
            if case .call(let function, _) = part { return ["increase", "changes", "resets"].contains(function.name) }
            guard case .binary(let comparison) = part else { return false }
            return [.equal, .notEqual].contains(comparison.sign)
                || (comparison.sign == .greater && comparison.right.constant == 0)
        }
    }

    /// Whether a metric shows how busy a processor is. Memory or space that runs out ends in a failure.
    private static func isCause(_ metric: String) -> Bool {
        ["node_cpu_", "node_load", "process_cpu_", "container_cpu_", "windows_cpu_"].contains(where: metric.hasPrefix)
    }

    private static func problem(_ comparison: PromQLBinary, in query: PromQL, of rule: PrometheusRule) -> RuleProblem? {
        let sign = comparison.sign.rawValue
        if let divisor = zeroDivisor(of: comparison.left, in: query) {
            return RuleProblem(rule: AlertRules.zeroDivisor, evidence: "… / \(divisor) \(sign) …")
        }
        guard let threshold = comparison.right.constant, threshold > 0 else { return nil }
        if let counter = rawCounter(comparison.left) {
            return RuleProblem(
                rule: PromQLRules.rawCounter, evidence: "\(counter) \(sign) \(Significant.text(threshold))")
        }
        // The syntax tree has no offsets, and a part may well exceed the whole of another time.
        guard !rule.expression.text.contains("offset"), !rule.expression.text.contains("@"),
            let share = PromQLShare(comparison.left),
            comparison.sign == .greater ? threshold >= share.maximum : threshold > share.maximum
        else { return nil }
        let scale = share.maximum == 1 ? "" : ", at most \(Significant.text(share.maximum)),"
        return RuleProblem(
            rule: AlertRules.unreachable,
            evidence: "a share of \(share.metric)\(scale) \(sign) \(Significant.text(threshold))")
    }

    /// A counter as it stands, alone or summed.
    private static func rawCounter(_ query: PromQL) -> String? {
        switch query {
        case .selector(let selector): countsEvents(selector.name) && selector.range == nil ? selector.name : nil
        case .aggregate(let aggregate) where ["sum", "max", "min", "avg"].contains(aggregate.name):
            rawCounter(aggregate.operand)
        case .number, .string, .subquery, .call, .aggregate, .binary, .negated: nil
        }
    }

    /// Many exporters also end gauges in `_total`, so the name must say that events are counted.
    private static func countsEvents(_ metric: String) -> Bool {
        metric.hasSuffix("_total")
            && ["error", "fail", "request", "restart", "timeout", "drop", "reject", "exception", "retries", "evict"]
                .contains { metric.contains($0) }
            && !["pending", "current", "active", "queue", "flight"].contains { metric.contains($0) }
    }

    /// Limits that are 0 where there is none.
    private static let zeroForNone: Set<String> = [
        "container_spec_memory_limit_bytes", "container_spec_memory_swap_limit_bytes",
        "redis_memory_max_bytes", "redis_config_maxmemory",
    ]

    private static func zeroDivisor(of query: PromQL, in whole: PromQL) -> String? {
        for case .binary(let division) in query.parts where division.sign == .divided {
            if division.right.constant == 0 { return "0" }
            let isGuarded =
                division.right.hasCondition
                || division.right.parts.contains { part in
                    guard case .call(let function, _) = part else { return false }
                    return function.name == "clamp_min"
                }
            let names = division.right.selectors.map(\.name)
            guard !isGuarded, let name = names.first(where: zeroForNone.contains), !excludesZero(of: name, whole) else {
                continue
            }
            return name
        }
        return nil
    }

    /// `… and limit > 0` somewhere else in the expression.
    private static func excludesZero(of metric: String, _ query: PromQL) -> Bool {
        query.parts.contains { part in
            guard case .binary(let comparison) = part, [.greater, .notEqual].contains(comparison.sign) else {
                return false
            }
            guard comparison.right.constant == 0, case .selector(let selector) = comparison.left else { return false }
            return selector.name == metric
        }
    }
}

extension String {
    /// Runs of blanks and line breaks as one blank.
    fileprivate var onOneLine: String { split(whereSeparator: \.isWhitespace).joined(separator: " ") }
}
