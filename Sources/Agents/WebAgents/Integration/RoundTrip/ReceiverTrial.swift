import AnalysisKit
import Integrations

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
                title: "The challenge is not echoed",
                description: "Slack accepts the URL only after a response with the value of 'challenge'.",
                remediation: "Respond to url_verification with status 200 and the value of 'challenge'.")
        case .delivery:
            Rule(
                id: "receiver.refuses", severity: .high, certainty: .measured,
                title: "A genuine event is not accepted",
                description: "The platform repeats it for a while, then drops it, and may turn the webhook off.",
                remediation:
                    "Compare the receiver's secret with the one of this task; check the raw body; return 2xx at once.")
        case .redelivery:
            Rule(
                id: "receiver.redelivery", severity: .medium, certainty: .measured,
                title: "A redelivered event is rejected",
                description: "The platform treats that as a failure and retries, or disables the webhook.",
                remediation: "Return 2xx for an event that is already known, and do nothing else.")
        case .forged:
            Rule(
                id: "receiver.forged", severity: .critical, certainty: .measured,
                title: "A forged event is accepted", description: "Anybody who knows the address can send events.",
                remediation: "Compare the signature over the raw body in constant time; return 401 if it differs.",
                cwe: "CWE-347")
        case .unsigned:
            Rule(
                id: "receiver.unsigned", severity: .critical, certainty: .measured,
                title: "An event without a signature is accepted",
                description: "Skipping the check when the header is missing lets any sender bypass it.",
                remediation: "Refuse requests without the signature header before anything else.", cwe: "CWE-306")
        case .stale:
            Rule(
                id: "receiver.replay", severity: .high, certainty: .measured,
                title: "An old event is accepted", description: "Anyone who has captured a request can replay it.",
                remediation: "Refuse requests whose signed timestamp is more than five minutes off.", cwe: "CWE-294")
        }
    }

    static let fails = Rule(
        id: "receiver.fails", severity: .medium, certainty: .measured,
        title: "The receiver fails where it should refuse",
        description: "Untrusted senders can trigger unhandled errors.",
        remediation: "Return 401 for an invalid signature, before the body is parsed.", cwe: "CWE-755")
    static let slow = Rule(
        id: "receiver.slow", severity: .high, certainty: .measured,
        title: "The response is too late",
        description: "The platform no longer waits for it, counts a failure and sends the event again.",
        remediation: "Store the event, return 2xx at once, and do the work afterwards.")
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
