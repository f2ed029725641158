import AnalysisKit

/// Recording and alerting rules as a Prometheus loads them.
///
/// The format: https://prometheus.io/docs/prometheus/latest/configuration/recording_rules/
struct RuleFile: Sendable {
    var path: String
    var rules: [PrometheusRule] = []
    /// What Prometheus refuses, the expressions apart. One is enough, and it takes nothing of the file.
    var faults: [Fault] = []

    /// Whether what Prometheus would refuse is a placeholder of a template engine.
    var hasPlaceholders: Bool {
        let refused = rules.filter { (try? $0.query.get()) == nil }.map(\.expression.text) + faults.map(\.reason)
        return refused.contains { text in ["<%", "{{", "${"].contains { text.contains($0) } }
    }

    struct Fault: Sendable {
        var line: Int
        var reason: String
    }
}

struct PrometheusRule: Sendable {
    enum Kind: String, Sendable { case alert, record }

    struct Text: Sendable {
        var text: String
        var line: Int
    }

    var kind: Kind
    /// Of the alert, or of the recorded series.
    var name: Text
    var expression: Text
    /// How long the expression has to hold before the alert fires; nil where the rule does not say.
    var pending: Duration?
    var labels: [String: Text] = [:]
    var annotations: [String: Text] = [:]
    /// What the expression says, or why Prometheus refuses it.
    let query: Result<PromQL, PromQLFault>

    init(_ kind: Kind, name: Text, expression: Text, limits: Limits) {
        self.kind = kind
        self.name = name
        self.expression = expression
        do throws(PromQLFault) {
            query = .success(try PromQLParser.parse(expression.text, limits: limits))
        } catch {
            query = .failure(error)
        }
    }

    /// Of the `severity` label, in lower case.
    var severity: String? { labels["severity"]?.text.lowercased() }

    /// Someone is woken up by it.
    var isPaging: Bool { ["critical", "page", "emergency", "disaster"].contains(severity) }
}
