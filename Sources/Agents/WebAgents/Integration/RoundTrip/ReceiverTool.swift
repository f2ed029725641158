import AgentRuntime
import AnalysisKit
import Egress
import Integrations
import JSON

/// How a receiver of webhooks treats genuine, repeated, forged and old events.
///
/// Sends up to six requests to the address that the task names, and nothing to others: redirects are not followed. The
/// secret itself is never sent, only what is signed with it. (Of Salesforce, which does not sign, the id of the
/// organisation is, as in every message of it.)
struct ReceiverTool: Tool {
    let name: ToolName = "receiver"
    let hasEffects = true
    let summary =
        "Sends signed test events to a webhook receiver, including a repeated, a forged and a stale one, and "
        + "checks the responses."
    let inputSchema: JSONValue = [
        "type": "object", "required": ["target", "platform"],
        "properties": [
            "target": ["type": "string", "description": "the URL of the receiver"],
            "platform": IntegrationPlatform.schema,
            "secret_file": ["type": "string", "description": "a file with the signing secret"],
            "secret": ["type": "string"],
        ],
    ]

    /// In place of the platform's own.
    var answerTime: Duration?

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        guard let platform = try IntegrationPlatform.named("platform", in: arguments),
            let url = try WebTool.address(arguments, context.limits)
        else { return .nothingToDo(name) }
        let secret = try await context.webhookSecret(arguments)
        if platform == .salesforce { try Self.checkOrganisation(secret) }
        var session = ReceiverSession(
            platform, url, secret: secret, answerTime: answerTime ?? platform.answerTime, limits: context.limits)
        try await session.run(in: context)
        return evidence(session, limits: context.limits)
    }

    /// An organisation's id is no secret, and sent as it is. What is anything else stays here: it may be a secret of another
    /// platform, or a file that is nobody's business.
    private static func checkOrganisation(_ id: Secret) throws(AgentError) {
        let text = id.reveal()
        let isOne =
            text.hasPrefix("00D") && [15, 18].contains(text.utf8.count)
            && text.utf8.allSatisfy { Ascii.isName($0) && $0 != UInt8(ascii: "_") }
        guard isOne else {
            let message =
                "is not a Salesforce organisation id, which begins with 00D and has 15 or 18 letters and digits"
            throw .invalidInput([FieldError(field: "parameters.secret", message: message)])
        }
    }

    private func evidence(_ session: ReceiverSession, limits: Limits) -> Evidence {
        var evidence = Evidence(
            tool: name, headline: "", coverage: Coverage(examined: session.rows.count, seen: session.trials.count))
        evidence.setFindings(session.findings, limit: limits.findingsPerTool)
        evidence.notes = session.notes
        evidence.metrics = [
            Metric("receiver_trials", "requests sent", Double(session.rows.count)),
            Metric("receiver_fitting", "correct responses", Double(session.fitting)),
        ]
        evidence.headline =
            "\(session.fitting) of \(Grouped.many(session.rows.count, "answer")) "
            + "\(session.fitting == 1 ? "is" : "are") what \(session.platform.title) and its safety demand"
        evidence.tables = [
            EvidenceTable(
                title: "Responses of the receiver",
                columns: [
                    .init("Sent"), .init("Status", isNumber: true), .init("Milliseconds", isNumber: true),
                    .init("Verdict"),
                ], rows: session.rows, limit: limits.tableRows)
        ]
        return evidence
    }
}
