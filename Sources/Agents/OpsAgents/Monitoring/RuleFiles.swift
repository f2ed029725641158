import AnalysisKit
import JSON

/// Rule files that were found, and what could not be read.
struct RuleFiles: Sendable {
    var files: [RuleFile] = []
    var findings: [Finding] = []
    /// Paths of files that must be rendered before they are rule files.
    var templates: [String] = []

    init() {}

    /// - Parameter isTarget: the task names this very file, whatever it is called.
    mutating func read(_ file: SourceFile, isTarget: Bool, limits: Limits) throws(AgentError) {
        let endings = [".yml", ".yaml", ".rules", ".json"]
        guard isTarget || endings.contains(where: file.path.hasSuffix) else { return }
        let bytes = file.bytes
        func contains(_ text: String) -> Bool { ByteSearch.contains(text, in: bytes) }
        guard contains("groups"), contains("alert") || contains("record") else { return }
        // A chart of Helm is no YAML before it is rendered.
        guard !file.usesHelmObjects else {
            if contains("expr") { templates.append(file.path) }
            return
        }
        do throws(AgentError) {
            let documents = try DocumentNode.read(bytes, named: file.path, limits: limits).map(\.merged)
            guard let rules = RuleFileReader.read(documents, path: file.path, limits: limits) else { return }
            if rules.hasPlaceholders { templates.append(file.path) } else { files.append(rules) }
        } catch {
            guard case .unreadable(_, let reason) = error else { throw error }
            // Other files have these words, too.
            guard isTarget || contains("expr:") || contains("\"expr\"") else { return }
            guard !file.hasTemplateStatements else { return templates.append(file.path) }
            // The parser's words begin with line and column.
            let place = reason.split(separator: " ").first { $0.first?.isNumber == true && $0.contains(":") }
            let line = place.flatMap { $0.split(separator: ":").first }.flatMap { Int($0) } ?? 1
            findings.append(
                MonitoredText(path: file.path, limits: limits).finding(
                    AlertRules.invalid, line: max(1, line), evidence: String(reason.prefix { $0 != "\n" })))
        }
    }

    /// The rules that a server has loaded. They are found on its page of rules, for their files are elsewhere.
    init(loadedBy server: PrometheusServer, _ data: JSONValue, limits: Limits) {
        var path: String?
        for group in data["groups"]?.arrayValue ?? [] {
            let next = group["file"]?.stringValue ?? ""
            if next != path { files.append(RuleFile(path: "\(server.address)/rules")) }
            path = next
            for rule in group["rules"]?.arrayValue ?? [] {
                guard let name = rule["name"]?.stringValue, let query = rule["query"]?.stringValue else { continue }
                var loaded = PrometheusRule(
                    rule["type"]?.stringValue == "recording" ? .record : .alert,
                    name: PrometheusRule.Text(text: name, line: 1),
                    expression: PrometheusRule.Text(text: query, line: 1), limits: limits)
                // A server does not tell whether `for: 0s` was written down, and so meant.
                loaded.pending = .seconds(min(1e9, max(0, rule["duration"]?.numberValue ?? 0)))
                loaded.labels = Self.texts(rule["labels"])
                loaded.annotations = Self.texts(rule["annotations"])
                files[files.count - 1].rules.append(loaded)
            }
        }
    }

    private static func texts(_ value: JSONValue?) -> [String: PrometheusRule.Text] {
        (value?.objectValue ?? [:]).mapValues { PrometheusRule.Text(text: $0.stringValue ?? "", line: 1) }
    }
}
