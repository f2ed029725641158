import AnalysisKit
import TextEncoding

/// Judges the rules of one file.
struct RuleLint {
    let file: RuleFile
    let text: MonitoredText

    init(_ file: RuleFile, limits: Limits) {
        self.file = file
        text = MonitoredText(path: file.path, limits: limits)
    }

    /// Blocks: for tool threads.
    func findings(_ interrupt: Interrupt) throws(AgentError) -> [Finding] {
        var findings = file.faults.map { text.finding(AlertRules.invalid, line: $0.line, evidence: $0.reason) }
        findings += duplicates
        for rule in file.rules {
            try interrupt.check()
            findings += judge(rule)
        }
        // Many series without the usual form follow a scheme of their own, on which dashboards depend.
        if findings.count(where: { $0.rule == AlertRules.recordName.id }) >= 5 {
            findings.removeAll { $0.rule == AlertRules.recordName.id }
        }
        return findings
    }

    /// A finding that names its rule: from a server there are no lines.
    private func finding(_ rule: Rule, _ subject: PrometheusRule, at line: Int? = nil, _ evidence: String) -> Finding {
        text.finding(rule, line: line ?? subject.name.line, evidence: "\(subject.name.text): \(evidence)")
    }

    private var duplicates: [Finding] {
        var first: [String: PrometheusRule] = [:]
        return file.rules.compactMap { rule in
            let labels = rule.labels.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value.text)" }
            // Parts of one recorded series may well come from several expressions.
            let expression = rule.kind == .record ? rule.expression.text : Self.selection(of: rule)
            let key = ([rule.kind.rawValue, rule.name.text, expression] + labels).joined(separator: "\u{0}")
            guard let other = first[key] else {
                first[key] = rule
                return nil
            }
            let line = other.name.line
            // Rules that a server has loaded have no lines.
            let place = line == rule.name.line ? "stands there twice" : "the same as on line \(line)"
            // With another expression it is often meant as a second cause of one alert.
            var duplicate = AlertRules.duplicate
            if other.expression.text != rule.expression.text { duplicate.severity = .info }
            return finding(duplicate, rule, place)
        }
    }

    /// The label values that a rule selects. One alert is often repeated for several of them.
    private static func selection(of rule: PrometheusRule) -> String {
        guard case .success(let query) = rule.query else { return "" }
        let matchers: [String] = query.selectors.flatMap(\.matchers).map { "\($0.label)\($0.comparison.rawValue)\($0.value)" }
        return Set(matchers).sorted().joined(separator: ",")
    }

    private func judge(_ rule: PrometheusRule) -> [Finding] {
        var findings: [Finding] = []
        switch rule.query {
        case .failure(let fault) where fault.isUnjudged: break
        case .failure(let fault):
            findings.append(finding(AlertRules.invalid, rule, at: rule.expression.line, fault.reason))
        case .success(let query):
            findings += ExpressionLint.problems(query).map {
                finding($0.rule, rule, at: rule.expression.line, $0.evidence)
            }
            if rule.kind == .alert {
                findings += ConditionLint.problems(rule, query).map {
                    finding($0.rule, rule, at: rule.expression.line, $0.evidence)
                }
                findings += lostLabels(rule, query)
            }
        }
        switch rule.kind {
        case .alert: findings += words(rule)
        case .record:
            if !rule.name.text.contains(":") {
                findings.append(finding(AlertRules.recordName, rule, "recorded as \(rule.name.text)"))
            }
        }
        return findings
    }

    /// What the people who are called need.
    private func words(_ rule: PrometheusRule) -> [Finding] {
        var findings: [Finding] = []
        if (rule.severity ?? "").isEmpty, rule.labels["level"] == nil, rule.labels["priority"] == nil {
            findings.append(finding(AlertRules.noSeverity, rule, "no label severity"))
        }
        func has(_ names: [String]) -> Bool { names.contains { !(rule.annotations[$0]?.text ?? "").trimmed.isEmpty } }
        if !has(["summary", "description", "message", "title"]), rule.labels["summary"] == nil, rule.labels["description"] == nil {
            findings.append(finding(AlertRules.noSummary, rule, "neither summary nor description"))
        }
        if rule.isPaging, !has(["runbook_url", "runbook", "runbook_link", "playbook"]) {
            findings.append(finding(AlertRules.noRunbook, rule, "severity \(rule.severity ?? "") and no runbook_url"))
        }
        for (label, value) in rule.labels.sorted(by: { $0.key < $1.key })
        where value.text.contains("$value") || value.text.contains(".Value") {
            findings.append(finding(AlertRules.valueInLabel, rule, at: value.line, "\(label): \(value.text)"))
        }
        return findings
    }

    private func lostLabels(_ rule: PrometheusRule, _ query: PromQL) -> [Finding] {
        let kept = query.labels
        return rule.annotations.sorted { $0.key < $1.key }.compactMap { annotation, value in
            let lost = Self.labels(in: value.text).first { label in
                !kept.contains(label) && !["if", "with"].contains { value.text.contains("\($0) $labels.\(label)") }
            }
            guard let lost else { return nil }
            return finding(AlertRules.lostLabel, rule, at: value.line, "\(annotation) names $labels.\(lost)")
        }
    }

    /// Every `$labels.name` of a template.
    private static func labels(in template: String) -> [String] {
        template.split(separator: "$labels.", omittingEmptySubsequences: false).dropFirst().map { rest in
            String(rest.prefix { $0.isASCII && ($0.isLetter || $0.isNumber) || $0 == "_" })
        }.filter { !$0.isEmpty }
    }
}
