import AgentRuntime
import AnalysisKit
import Digests
import Egress
import FoundationEssentials
import Integrations
import JSON

/// Whether a recorded request of a platform is genuine, and if not, why.
struct SignatureTool: Tool {
    let name: ToolName = "signature"
    let summary =
        "Checks the signature and age of a recorded webhook request, and finds out why a signature does not match."
    let inputSchema: JSONValue = [
        "type": "object", "required": ["platform"],
        "properties": [
            "platform": IntegrationPlatform.schema,
            "target": ["type": "string", "description": "a file with headers, an empty line and the raw body"],
            "body": ["type": "string", "description": "the raw body, instead of a target"],
            "headers": ["type": "string", "description": "lines of 'Name: value', or a JSON object"],
            "secret_file": ["type": "string", "description": "a file with the signing secret"],
            "secret": ["type": "string"],
            "received_at": ["type": "string", "description": "ISO 8601, or seconds since 1970"],
        ],
    ]

    /// What the check has come to.
    private struct Verdict {
        /// Behind the platform's name.
        var words: String
        var method: String
        var findings: [Finding] = []
        var notes: [String] = []
        var isChecked = true
    }

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        guard let platform = try IntegrationPlatform.named("platform", in: arguments) else {
            guard arguments["body"] == nil else {
                let message = "is required: the platform that sent the request"
                throw AgentError.invalidInput([FieldError(field: "parameters.platform", message: message)])
            }
            return .nothingToDo(name)
        }
        guard let request = try await context.recordedRequest(arguments) else { return .nothingToDo(name) }
        let limits = context.limits
        let arrival = try Self.arrival(arguments)
        // The handshake brings the secret that everything after it is signed with.
        if platform == .notion, let verdict = Self.handshake(request) {
            return evidence(verdict, platform, limits)
        }
        let secret = try await context.webhookSecret(arguments)
        let verdict = try await context.threads.run(deadline: context.deadline) {
            interrupt throws(AgentError) -> Verdict in
            guard let scheme = platform.signatureScheme else {
                return try Self.message(request, organisation: secret, limits, interrupt)
            }
            if platform == .n8n, request[scheme.header] == nil, let verdict = Self.token(request, secret) {
                return verdict
            }
            let check = try SignatureCheck(
                scheme, request, secret: secret, arrival: arrival, now: Date().timeIntervalSince1970, limits: limits,
                interrupt: interrupt)
            let words =
                check.findings.isEmpty
                ? "holds" : check.isSigned ? "fits, but the request is not fresh" : "does not hold"
            return Verdict(words: words, method: scheme.header, findings: check.findings)
        }
        return evidence(verdict, platform, limits)
    }

    /// - Throws: `invalidInput`.
    private static func arrival(_ arguments: JSONValue) throws(AgentError) -> Double? {
        guard let text = arguments["received_at"]?.stringValue else { return nil }
        guard let seconds = DataText.number(text) ?? DataText.seconds(text), seconds.isFinite else {
            let message = "must be a timestamp such as 2026-01-31T12:00:00Z, or seconds since 1970"
            throw .invalidInput([FieldError(field: "parameters.received_at", message: message)])
        }
        return seconds
    }

    private static func handshake(_ request: RecordedRequest) -> Verdict? {
        guard request["X-Notion-Signature"] == nil, request.body.count < 1_000,
            let members = (try? AgentJSON.decode(JSONValue.self, from: request.body))?.objectValue,
            members.count == 1, members["verification_token"]?.stringValue != nil
        else { return nil }
        return Verdict(
            words: "is not there: this is the handshake, which brings the secret", method: "none",
            notes: ["The handshake is not signed. Its token signs every event after it: store it as a secret."])
    }

    /// What the nodes of n8n check, if they check anything: a header that holds a secret.
    private static func token(_ request: RecordedRequest, _ secret: Secret) -> Verdict? {
        let expected = Array(secret.reveal().utf8)
        for field in request.fields {
            let value = field.value.hasPrefix("Bearer ") ? String(field.value.dropFirst(7)) : field.value
            guard KeyedHash.areEqual(Array(value.utf8), expected) else { continue }
            return Verdict(
                words: "is a token, and the right one", method: field.name,
                notes: ["A token proves who sends, not what: the body and its age are not protected."])
        }
        guard let token = request["Authorization"]?.value, token.hasPrefix("Bearer eyJ") else { return nil }
        return Verdict(
            words: "was not checked", method: "Authorization",
            notes: ["The request carries a JSON Web Token, which is not checked here."], isChecked: false)
    }

    private static func message(
        _ request: RecordedRequest, organisation: Secret, _ limits: Limits, _ interrupt: Interrupt
    ) throws(AgentError) -> Verdict {
        let place = request.bodyLocation
        var findings: [Finding] = []
        func found(_ rule: Rule, _ evidence: String) {
            var finding = WebTool.finding(rule, at: place.path, evidence: evidence, limits: limits)
            finding.location = place
            findings.append(finding)
        }
        let method = "OrganizationId"
        if ByteSearch.contains("<!DOCTYPE", in: request.body) {
            found(SignatureRules.documentType, "<!DOCTYPE …")
            let words = "was not looked for: the message may be an attack"
            return Verdict(words: words, method: method, findings: findings)
        }
        let message = try OutboundMessage(request.body, named: place.path, interrupt: interrupt)
        if !OutboundMessage.isSame(message.organisation, organisation.reveal()) {
            let sender = message.organisation.isEmpty ? "no OrganizationId" : "OrganizationId \(message.organisation)"
            found(SignatureRules.organisation, sender)
        }
        let isOwn = findings.isEmpty
        if message.carriesSession { found(SignatureRules.session, "a SessionId that is not empty") }
        return Verdict(
            words: isOwn
                ? "does not exist; the organisation is the right one" : "does not exist, nor fits the organisation",
            method: method, findings: findings,
            notes: ["Outbound messages are not signed. The sender's address and certificate are not in a recording."])
    }

    private func evidence(_ verdict: Verdict, _ platform: IntegrationPlatform, _ limits: Limits) -> Evidence {
        var evidence = Evidence(
            tool: name, headline: "the signature of \(platform.title) \(verdict.words)",
            coverage: Coverage(examined: verdict.isChecked ? 1 : 0, seen: 1))
        evidence.setFindings(verdict.findings, limit: limits.findingsPerTool)
        if !verdict.isChecked { evidence.uncheckedParts = ["the signature (JSON Web Tokens are not verified)"] }
        evidence.notes = verdict.notes
        evidence.tables = [
            EvidenceTable(
                title: "Signature", columns: [.init("Platform"), .init("Told by"), .init("The signature")],
                rows: [[platform.title, verdict.method, verdict.words]], limit: 1)
        ]
        return evidence
    }
}
