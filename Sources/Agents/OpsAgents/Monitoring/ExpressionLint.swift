import AnalysisKit

/// A rule with what speaks for it.
struct RuleProblem: Sendable {
    var rule: Rule
    var evidence: String
}

/// Faults of expressions that mean something else than they say.
enum ExpressionLint {
    static func problems(_ query: PromQL) -> [RuleProblem] {
        var problems = query.parts.compactMap(problem)
        for selector in query.selectors {
            for matcher in selector.matchers where isPattern(matcher) {
                let evidence = "\(selector.name){\(matcher.label)\(matcher.comparison.rawValue)\"\(matcher.value)\"}"
                problems.append(RuleProblem(rule: PromQLRules.literalPattern, evidence: evidence))
            }
        }
        return problems
    }

    private static func problem(_ part: PromQL) -> RuleProblem? {
        guard case .call(let function, let arguments) = part, let first = arguments.first else { return nil }
        switch function.name {
        case "histogram_quantile":
            if let share = first.constant, !(0...1).contains(share) {
                return RuleProblem(rule: PromQLRules.quantile, evidence: "histogram_quantile(\(share), …)")
            }
            // Native histograms have no buckets of their own, and need no le.
            guard let buckets = arguments.last, !buckets.labels.contains("le"),
                let name = buckets.selectors.first(where: { $0.name.hasSuffix("_bucket") })?.name
            else { return nil }
            return RuleProblem(rule: PromQLRules.lostBuckets, evidence: "\(name) is summed without le")
        case "rate", "irate", "increase":
            if case .subquery(.aggregate(let aggregate)) = first, aggregate.name == "sum" {
                return RuleProblem(rule: PromQLRules.sumBeforeRate, evidence: "\(function.name)(sum(…)[…])")
            }
            guard case .selector(let selector) = first, isGauge(selector.name) else { return nil }
            return RuleProblem(rule: PromQLRules.rateOfGauge, evidence: "\(function.name)(\(selector.name)[…])")
        default: return nil
        }
    }

    /// By endings that no counter has.
    private static func isGauge(_ name: String) -> Bool {
        [
            "_ratio", "_celsius", "_percent", "_info", "_timestamp_seconds", "_resident_memory_bytes", "_open_fds",
            "_avail_bytes", "_available_bytes", "_free_bytes", "_usage_bytes", "_in_flight", "_inprogress",
        ].contains(where: name.hasSuffix)
    }

    /// `5..`, `api|web`, `/v1/.*` behind `=` or `!=`.
    private static func isPattern(_ matcher: PromQLSelector.Matcher) -> Bool {
        guard matcher.comparison == .equal || matcher.comparison == .notEqual else { return false }
        let value = matcher.value
        let isStatusClass = value.count == 3 && value.hasSuffix("..") && value.first?.isNumber == true
        let words = value.split(separator: "|", omittingEmptySubsequences: false)
        let isChoice =
            words.count > 1
            && words.allSatisfy { word in
                !word.isEmpty && word.allSatisfy { $0.isLetter || $0.isNumber || "_-.".contains($0) }
            }
        return isStatusClass || isChoice || value.contains(".*") || value.contains(".+")
    }
}
