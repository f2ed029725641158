import AnalysisKit
import TextEncoding

/// Reads rule groups out of YAML: a rule file, or the `PrometheusRule` of the Prometheus operator for Kubernetes.
struct RuleFileReader {
    private var file: RuleFile
    private let limits: Limits

    private static let groupFields: Set<String> = [
        "name", "interval", "query_offset", "limit", "rules", "labels",
        // Of Thanos and Mimir, which read the same files.
        "partial_response_strategy", "source_tenants", "evaluation_delay", "align_evaluation_time_on_interval",
        // Of vmalert.
        "type", "concurrency", "params", "headers", "eval_offset", "eval_delay", "eval_alignment",
    ]
    private static let ruleFields: Set<String> = [
        "record", "alert", "expr", "for", "keep_firing_for", "labels", "annotations",
    ]

    /// - Returns: nil where no document has rule groups.
    static func read(_ documents: [DocumentNode], path: String, limits: Limits) -> RuleFile? {
        let groups = documents.compactMap { document in
            document["kind"]?.string == "PrometheusRule" ? document[path: "spec", "groups"] : document["groups"]
        }.map(\.elements).filter { groups in
            // Grafana's alert rules have groups too, but a condition over queries instead of an expression.
            groups.contains { $0["rules"] != nil }
                && !groups.contains { $0["rules"]?.elements.first?["condition"] != nil }
        }
        guard !groups.isEmpty else { return nil }
        var reader = RuleFileReader(file: RuleFile(path: path), limits: limits)
        // Each document becomes a rule file of its own.
        for document in groups { reader.read(document) }
        return reader.file
    }

    private mutating func refuse(_ line: Int, _ reason: String) {
        file.faults.append(RuleFile.Fault(line: line, reason: reason))
    }

    private mutating func read(_ groups: [DocumentNode]) {
        var names: Set<String> = []
        for group in groups {
            refuseUnknown(group, known: Self.groupFields, in: "a group")
            if let name = group["name"]?.text, !name.isEmpty {
                if !names.insert(name).inserted { refuse(group.line, "there are two groups called \(name)") }
            } else {
                refuse(group.line, "the group has no name")
            }
            checkDuration(group["interval"], of: "interval")
            for rule in group["rules"]?.elements ?? [] { read(rule: rule, groupLabels: texts(group["labels"])) }
        }
    }

    private mutating func refuseUnknown(_ node: DocumentNode, known: Set<String>, in place: String) {
        for member in node.members where !known.contains(member.name) {
            refuse(member.line, "\(place) has no field '\(member.name)'")
        }
    }

    @discardableResult
    private mutating func checkDuration(_ node: DocumentNode?, of field: String) -> Duration? {
        guard let node, let text = node.text else { return nil }
        if let duration = Duration(prometheus: text) { return duration }
        refuse(node.line, "\(field): '\(text)' is no duration")
        return nil
    }

    private mutating func read(rule node: DocumentNode, groupLabels: [String: PrometheusRule.Text]) {
        refuseUnknown(node, known: Self.ruleFields, in: "a rule")
        let names = [PrometheusRule.Kind.alert, .record].filter { !(node[$0.rawValue]?.text ?? "").isEmpty }
        guard names.count == 1, let kind = names.first, let name = text(node, kind.rawValue) else {
            return refuse(node.line, "a rule needs either alert or record, with a name")
        }
        guard let expression = text(node, "expr"), !expression.text.trimmed.isEmpty else {
            return refuse(name.line, "\(name.text) has no expression")
        }
        var rule = PrometheusRule(kind, name: name, expression: expression, limits: limits)
        rule.pending = checkDuration(node["for"], of: "for")
        checkDuration(node["keep_firing_for"], of: "keep_firing_for")
        rule.labels = groupLabels.merging(texts(node["labels"])) { $1 }
        rule.annotations = texts(node["annotations"])
        for (label, text) in rule.labels.sorted(by: { $0.key < $1.key }) where !Self.isName(label, colons: false) {
            refuse(text.line, "'\(label)' is no name of a label")
        }
        if kind == .record {
            if !Self.isName(name.text, colons: true) { refuse(name.line, "'\(name.text)' is no name of a metric") }
            for field in ["for", "annotations"] where node[field] != nil {
                refuse(name.line, "\(name.text) is recorded, so it has no '\(field)'")
            }
        }
        file.rules.append(rule)
    }

    private func text(_ node: DocumentNode, _ name: String) -> PrometheusRule.Text? {
        guard let member = node.members.first(where: { $0.name == name }), let text = member.value.text else {
            return nil
        }
        return PrometheusRule.Text(text: text, line: member.line)
    }

    private func texts(_ node: DocumentNode?) -> [String: PrometheusRule.Text] {
        let members = (node?.members ?? []).map { member in
            (member.name, PrometheusRule.Text(text: member.value.text ?? "", line: member.line))
        }
        return Dictionary(members, uniquingKeysWith: { $1 })
    }

    static func isName(_ text: String, colons: Bool) -> Bool {
        guard let first = text.utf8.first, !Ascii.isDigit(first) else { return false }
        return text.utf8.allSatisfy {
            Ascii.isLetter($0) || Ascii.isDigit($0) || $0 == 95 || colons && $0 == 58
        }
    }
}
