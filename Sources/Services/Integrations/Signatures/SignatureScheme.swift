import Digests
import Egress
import TextEncoding

/// How a platform signs its requests, by its documentation.
public struct SignatureScheme: Sendable {
    public enum Notation: Sendable { case hexadecimal, base64 }

    /// What is signed.
    public enum Content: Sendable {
        case body
        /// `v0:TIME:BODY`
        case versionTimeBody
        /// `ID.TIME.BODY`
        case identifierTimeBody
    }

    /// The header with the signature.
    public var header: String
    /// What stands there before the code.
    public var prefix: String
    public var notation = Notation.hexadecimal
    public var content = Content.body
    /// The header with the time of sending, in seconds since 1970.
    public var timeHeader: String?
    /// The header that names the event, the same in every delivery of it.
    public var identifierHeader: String?

    /// How far time of sending and time of arrival may lie apart.
    public static let toleranceSeconds = 300.0

    /// The headers without which nothing can be checked.
    public var neededHeaders: [String] {
        [header, timeHeader, content == .identifierTimeBody ? identifierHeader : nil].compactMap(\.self)
    }

    /// The signed text up to the body.
    public func preamble(identifier: String, time: String) -> [UInt8] {
        switch content {
        case .body: []
        case .versionTimeBody: Array("v0:\(time):".utf8)
        case .identifierTimeBody: Array("\(identifier).\(time).".utf8)
        }
    }

    /// The value of the header.
    public func text(of code: [UInt8]) -> String {
        prefix + (notation == .base64 ? KeyedHash.base64(code) : Hexadecimal.text(code))
    }

    /// The code in the value of the header; nil where that is written otherwise.
    public func code(in text: String) -> [UInt8]? {
        guard text.hasPrefix(prefix) else { return nil }
        let code = String(text.dropFirst(prefix.count))
        return notation == .base64 ? KeyedHash.bytes(base64: code) : Hexadecimal.bytes(code)
    }

    /// The key that a secret stands for: that of Standard Webhooks is base64 behind `whsec_`.
    public static func key(of secret: String) -> [UInt8] {
        guard secret.hasPrefix("whsec_"), let key = KeyedHash.bytes(base64: String(secret.dropFirst(6))) else {
            return Array(secret.utf8)
        }
        return key
    }
}

extension IntegrationPlatform {
    /// Nil for Salesforce, whose outbound messages are not signed.
    public var signatureScheme: SignatureScheme? {
        switch self {
        case .github:
            SignatureScheme(header: "X-Hub-Signature-256", prefix: "sha256=", identifierHeader: "X-GitHub-Delivery")
        case .slack:
            SignatureScheme(
                header: "X-Slack-Signature", prefix: "v0=", content: .versionTimeBody,
                timeHeader: "X-Slack-Request-Timestamp")
        case .notion: SignatureScheme(header: "X-Notion-Signature", prefix: "sha256=")
        case .jira:
            SignatureScheme(
                header: "X-Hub-Signature", prefix: "sha256=", identifierHeader: "X-Atlassian-Webhook-Identifier")
        // n8n signs nothing by itself; what AMAS and it agree on is Standard Webhooks.
        case .n8n:
            SignatureScheme(
                header: "webhook-signature", prefix: "v1,", notation: .base64, content: .identifierTimeBody,
                timeHeader: "webhook-timestamp", identifierHeader: "webhook-id")
        case .salesforce: nil
        }
    }
}
