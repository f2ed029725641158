import AgentRuntime
import AnalysisKit
import JSON

/// Holds one answer of a server against what the document says about it.
struct ProbeJudgement {
    private static let failure = Rule(
        id: "api.probe.server-error", severity: .high, certainty: .measured, title: "The server fails",
        description: "A request that follows the document gets a server error.",
        remediation: "Look for the cause in the server's log; return a 4xx for invalid input.")
    private static let absent = Rule(
        id: "api.probe.absent", severity: .high, certainty: .measured,
        title: "The server does not know a described operation",
        description: "Clients made from the document fail.",
        remediation: "Publish the document that belongs to the running version.")
    private static let open = Rule(
        id: "api.probe.unprotected", severity: .high, certainty: .likely,
        title: "Required credentials are not enforced",
        description: "The document demands authentication, and the server gave its data to a request without any.",
        remediation: "Protect the operation on the server, or describe it as an open one.", cwe: "CWE-306")
    private static let closed = Rule(
        id: "api.probe.undescribed-security", severity: .medium, certainty: .measured,
        title: "The server demands credentials that the document does not mention",
        description: "Clients do not learn how to authenticate.",
        remediation: "Describe the security scheme and name it at the operation.")
    private static let status = Rule(
        id: "api.probe.status", severity: .medium, certainty: .measured, title: "A status that is not described",
        description: "Clients get a response that they do not expect.",
        remediation: "Describe every status that the operation returns, or a 'default' response.")
    private static let type = Rule(
        id: "api.probe.media-type", severity: .medium, certainty: .measured,
        title: "A media type that is not described",
        description: "Clients try to read the body as something else.",
        remediation: "Bring the header Content-Type and the document together.")
    private static let body = Rule(
        id: "api.probe.body", severity: .high, certainty: .measured, title: "A response that does not match its schema",
        description: "Typed clients fail on it or lose data.",
        remediation: "Correct the schema or the server.")

    let document: APIDocument
    let operation: APIOperation
    let limits: Limits
    private(set) var findings: [Finding] = []
    /// In a few words, for the table.
    private(set) var verdict = "as described"
    /// The body, where it is JSON.
    private(set) var body: JSONValue?

    /// Blocks for as long as the body is large.
    init(of page: WebPage, for operation: APIOperation, in document: APIDocument, limits: Limits) {
        (self.document, self.operation, self.limits) = (document, operation, limits)
        judge(page)
    }

    private mutating func judge(_ page: WebPage) {
        let described =
            operation.responses.first { $0.status == String(page.status) }
            ?? operation.responses.first { $0.covers(page.status) }
            ?? operation.responses.first { $0.status == "default" }
        let answer = "\(operation.name) answers \(page.status)"
        switch page.status {
        case 500...: return report(Self.failure, answer, "fails")
        case 401, 403:
            verdict = "needs credentials"
            if !operation.isProtected { return report(Self.closed, answer, "needs credentials") }
        case 405, 501: return report(Self.absent, answer, "not there")
        case 404 where operation.pathNames.isEmpty && described?.status != "404":
            return report(Self.absent, answer, "not there")
        case 200..<300 where operation.isProtected: report(Self.open, answer, "open")
        default: break
        }
        guard let described else { return report(Self.status, answer, "status not described") }
        guard operation.method != "HEAD", !page.body.isEmpty, let types = described.node["content"]?.members,
            !types.isEmpty
        else { return }
        guard let form = types.first(where: { MediaType.range($0.name, covers: page.mediaType) }) else {
            return report(
                Self.type, "\(answer) as \(page.mediaType.isEmpty ? "nothing known" : page.mediaType)",
                "other media type", described.line)
        }
        guard MediaType.isJSON(page.mediaType) else { return }
        guard let value = try? AgentJSON.decode(JSONValue.self, from: page.body) else {
            return report(Self.body, "\(answer) with a body that is no JSON", "no JSON", described.line)
        }
        body = value
        guard let schema = form.value["schema"] else { return }
        var checker = SchemaChecker(document, direction: .response, limits: limits)
        let problems = checker.problems(of: value, against: schema)
        guard !problems.isEmpty else { return }
        let shown = problems.prefix(3).map(\.description).joined(separator: "; ")
        let more = problems.count > 3 ? "; and \(problems.count - 3) more" : ""
        report(Self.body, "\(answer): \(shown)\(more)", "does not fit", described.line)
    }

    private mutating func report(_ rule: Rule, _ evidence: String, _ verdict: String, _ line: Int? = nil) {
        self.verdict = verdict
        findings.append(document.finding(rule, line: line ?? operation.line, evidence: evidence, limits: limits))
    }
}
