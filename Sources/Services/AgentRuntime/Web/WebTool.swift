public import AnalysisKit
public import Egress
public import JSON

/// What tools have in common that look at a server.
public enum WebTool {
    public static let inputSchema: JSONValue = [
        "type": "object",
        "properties": ["target": ["type": "string", "description": "the URL of the server"]],
        "required": ["target"],
    ]

    /// The URL that the task names as its target; nil where that is something else.
    /// - Throws: `invalidInput` for a malformed URL.
    public static func address(_ arguments: JSONValue, _ limits: Limits) throws(AgentError) -> EgressURL? {
        guard let text = arguments["target"]?.stringValue, text.contains("://") else { return nil }
        guard case .address(let url) = try AgentTarget(text, as: [.webAddress], limits: limits) else { return nil }
        return url
    }

    /// A finding about a server or page as a whole.
    public static func finding(_ rule: Rule, at place: String, evidence: String, limits: Limits) -> Finding {
        Finding(
            id: "", rule: rule.id, severity: rule.severity, certainty: rule.certainty, title: rule.title,
            description: rule.description, location: Location(path: place, line: 1, pointer: ""),
            evidence: evidence.shortened(toBytes: limits.evidenceTextBytes), remediation: rule.remediation,
            cwe: rule.cwe)
    }
}
