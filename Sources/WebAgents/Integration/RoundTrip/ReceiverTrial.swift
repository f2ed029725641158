import AnalysisKit

/// What a receiver of webhooks is tried with, in this order.
enum ReceiverTrial: CaseIterable, Sendable {
    case challenge, delivery, redelivery, forged, unsigned, stale

    var title: String {
        switch self {
        case .challenge: "The platform's challenge"
        case .delivery: "A genuine event"
        case .redelivery: "The same event again"
        case .forged: "A wrong signature"
        case .unsigned: "No signature"
        case .stale: "Signed ten minutes ago"
        }
    }

    /// What the receiver should do with it.
    var isGenuine: Bool {
        switch self {
        case .challenge, .delivery, .redelivery: true
        case .forged, .unsigned, .stale: false
        }
    }

    /// False where the platform's requests have no such thing.
    func concerns(_ platform: IntegrationPlatform) -> Bool {
        switch self {
        case .challenge: platform == .slack
        case .delivery, .redelivery, .forged: true
        case .unsigned: platform.signatureScheme != nil
        case .stale: platform.signatureScheme?.timeHeader != nil
        }
    }

    /// What is wrong where the receiver does the opposite.
    var rule: Rule {
        switch self {
        case .challenge:
            Rule(
                id: "receiver.challenge", severity: .high, certainty: .measured,
                title: "The challenge is not answered with itself",
                description: "Slack takes the address only after an answer with the value of 'challenge'.",
                remediation: "Answer url_verification with status 200 and the value of 'challenge'.")
        case .delivery:
            Rule(
                id: "receiver.refuses", severity: .high, certainty: .measured,
                title: "A genuine event is not taken",
                description: "The platform repeats it for a while, then drops it, and may turn the webhook off.",
                remediation:
                    "Compare the receiver's secret with the one of this task; check the raw body; answer 2xx at once.")
        case .redelivery:
            Rule(
                id: "receiver.redelivery", severity: .medium, certainty: .measured,
                title: "An event that comes again is refused",
                description: "The platform takes that for a failure and sends it once more, or gives the address up.",
                remediation: "Answer 2xx to an event that is known already, and do nothing else.")
        case .forged:
            Rule(
                id: "receiver.forged", severity: .critical, certainty: .measured,
                title: "A forged event is taken", description: "Anybody who knows the address can send events.",
                remediation: "Compare the signature over the raw body in constant time; answer 401 where it differs.",
                cwe: "CWE-347")
        case .unsigned:
            Rule(
                id: "receiver.unsigned", severity: .critical, certainty: .measured,
                title: "An event without a signature is taken",
                description: "A check that is left out where the header is missing protects from nobody.",
                remediation: "Refuse requests without the signature header before anything else.", cwe: "CWE-306")
        case .stale:
            Rule(
                id: "receiver.replay", severity: .high, certainty: .measured,
                title: "An old event is taken", description: "Whoever has recorded a request can send it again.",
                remediation: "Refuse requests whose signed timestamp is more than five minutes off.", cwe: "CWE-294")
        }
    }

    static let fails = Rule(
        id: "receiver.fails", severity: .medium, certainty: .measured,
        title: "The receiver fails where it should refuse",
        description: "Strangers can bring it into states that nobody has thought of.",
        remediation: "Answer 401 to what is not signed well, before the body is parsed.", cwe: "CWE-755")
    static let slow = Rule(
        id: "receiver.slow", severity: .high, certainty: .measured,
        title: "The answer comes too late",
        description: "The platform no longer waits for it, counts a failure and sends the event again.",
        remediation: "Store the event, answer 2xx at once, and do the work afterwards.")
}

extension IntegrationPlatform {
    /// How long it waits for an answer. Where its documentation names no time, that of GitHub.
    var answerTime: Duration {
        switch self {
        case .slack: .seconds(3)
        case .github, .jira, .notion, .n8n, .salesforce: .seconds(10)
        }
    }
}
