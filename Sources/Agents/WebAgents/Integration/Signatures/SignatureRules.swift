import AnalysisKit

/// What can be wrong with a signed request.
enum SignatureRules {
    static let missing = Rule(
        id: "webhook.header-missing", severity: .high, certainty: .measured,
        title: "A header that the check needs is missing",
        description: "Without it the sender cannot be verified.",
        remediation: "Set a secret for the webhook at the platform, and let every proxy pass its headers on.",
        cwe: "CWE-345")
    static let algorithm = Rule(
        id: "webhook.algorithm", severity: .high, certainty: .measured, title: "Signed by another algorithm",
        description: "The platform signs with HMAC-SHA-256; a receiver that checks that refuses the request.",
        remediation: "Compute the signature with HMAC-SHA-256, and compare the header that holds this one.",
        cwe: "CWE-327")
    static let notation = Rule(
        id: "webhook.notation", severity: .high, certainty: .measured,
        title: "The right signature, written in another way",
        description: "Receivers compare the whole value of the header, its prefix included.",
        remediation: "Write prefix and code as the platform does, and compare both.")
    static let content = Rule(
        id: "webhook.signed-text", severity: .high, certainty: .measured,
        title: "The signature covers another text",
        description: "The secret is right, but not exactly what the platform signs was signed.",
        remediation: "Sign the parts that the platform names, in its order and with its separators.")
    static let changed = Rule(
        id: "webhook.body-changed", severity: .high, certainty: .measured,
        title: "The body was changed after it was signed",
        description: "The body differs from the bytes that the platform signed.",
        remediation:
            "Check the signature over the raw body, before any framework or proxy parses and re-serialises it.",
        cwe: "CWE-345")
    static let secret = Rule(
        id: "webhook.secret-form", severity: .high, certainty: .measured,
        title: "The secret was not copied exactly",
        description: "Blanks, quotes or a line break around it make another key.",
        remediation: "Store the secret exactly as the platform shows it.")
    static let mismatch = Rule(
        id: "webhook.signature-mismatch", severity: .high, certainty: .measured,
        title: "The signature does not match",
        description: "The secret is different, the body was changed, or the request is forged.",
        remediation: "Compare the secret with the one at the platform; refuse such requests with 401.", cwe: "CWE-347")
    static let stale = Rule(
        id: "webhook.stale", severity: .high, certainty: .measured,
        title: "The timestamp is too far from the time of arrival",
        description: "It may be a replay of a genuine request.",
        remediation: "Refuse what is older than five minutes; set the clocks of both sides by NTP.", cwe: "CWE-294")

    // MARK: Outbound messages of Salesforce

    static let organisation = Rule(
        id: "webhook.organisation", severity: .high, certainty: .measured,
        title: "The message names another organisation",
        description: "Anybody can write such a message; the organisation is the least that must be right.",
        remediation: "Refuse messages of other organisations; accept them only from the addresses of Salesforce.",
        cwe: "CWE-346")
    static let documentType = Rule(
        id: "webhook.document-type", severity: .critical, certainty: .measured,
        title: "The message declares a document type",
        description: "Salesforce never does; an attacker does it to make the parser read files or contact servers.",
        remediation: "Refuse XML with a document type before it is parsed.", cwe: "CWE-611")
    static let session = Rule(
        id: "webhook.session-sent", severity: .medium, certainty: .measured,
        title: "The message carries a session",
        description: "Anyone who reads it can use the Salesforce API as the user configured for the messages.",
        remediation: "Turn 'Send Session ID' off, and let the receiver log in by itself.", cwe: "CWE-522")
}
