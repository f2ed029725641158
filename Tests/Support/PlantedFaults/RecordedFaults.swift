import Foundation

/// Requests as platforms send them, with what goes wrong on the way to a receiver.
public struct RecordedFaults: Sendable {
    public var platform: String
    /// Nil for a request with which all is well.
    public var rule: String?
    /// On which the fault shows.
    public var line: Int
    public var text: String
    private var number = 0

    public var project: PlantedProject {
        PlantedProject([name: text], planted: Set([rule].compactMap { $0 }.map { Planted($0, name, line) }))
    }

    /// Of its file.
    public var name: String { "\(number)-\(platform).http" }

    public static let secret = "kV4-ninth-otter-waves"
    public static let time = 1_767_225_600
    public static let body =
        #"{"action":"opened","issue":{"title":"Caf\u00e9 closed","url":"https:\/\/example.com\/1"}}"#

    /// Headers, an empty line and the body; the signature stands on the last line of the headers.
    public static func genuine(
        platform: String, body: String = RecordedFaults.body, headers: [String]? = nil,
        time: Int = RecordedFaults.time, secret: String = RecordedFaults.secret,
        algorithm: SigningHash = .sha256, prefix: String? = nil
    ) -> String {
        func code(_ text: String) -> String {
            algorithm.code(text, key: secret).map { String(format: "%02x", $0) }.joined()
        }
        var lines = headers ?? ["POST /hooks HTTP/1.1", "Content-Type: application/json"]
        switch platform {
        case "github": lines.append("X-Hub-Signature-256: \(prefix ?? "sha256=")\(code(body))")
        case "jira": lines.append("X-Hub-Signature: \(prefix ?? "sha256=")\(code(body))")
        case "notion": lines.append("X-Notion-Signature: \(prefix ?? "sha256=")\(code(body))")
        case "slack":
            lines.append("X-Slack-Request-Timestamp: \(time)")
            lines.append("X-Slack-Signature: \(prefix ?? "v0=")\(code("v0:\(time):\(body)"))")
        default:
            let signature = Data(algorithm.code("msg_1.\(time).\(body)", key: secret)).base64EncodedString()
            lines += ["webhook-id: msg_1", "webhook-timestamp: \(time)"]
            lines.append("webhook-signature: v1,AAAA \(prefix ?? "v1,")\(signature)")
        }
        return lines.joined(separator: "\r\n") + "\r\n\r\n" + body
    }

    private static func outbound(_ organisation: String, _ more: String = "", session: String = "") -> String {
        "Content-Type: text/xml\r\n\r\n<?xml version=\"1.0\"?>\(more)<e:Envelope xmlns:e=\"urn:e\"><e:Body>"
            + "<notifications><OrganizationId>\(organisation)</OrganizationId><SessionId>\(session)</SessionId>"
            + "<Notification><Id>04l000000000001AAA</Id></Notification></notifications></e:Body></e:Envelope>"
    }

    public static let all: [RecordedFaults] = {
        let read = #"{"action": "opened", "issue": {"title": "Café closed", "url": "https://example.com/1"}}"#
        var faults = ["github", "jira", "notion", "slack", "n8n"].map { platform in
            RecordedFaults(platform: platform, line: 0, text: genuine(platform: platform))
        }
        func add(_ platform: String, _ rule: String, _ line: Int, _ text: String) {
            faults.append(RecordedFaults(platform: platform, rule: rule, line: line, text: text))
        }
        // Parsed and written anew by the framework of the receiver.
        add("github", "webhook.body-changed", 5, genuine(platform: "github").replacing(body, with: read))
        add("slack", "webhook.body-changed", 6, genuine(platform: "slack").replacing(body, with: read))
        let withBreak = genuine(platform: "jira", body: body + "\n")
        add("jira", "webhook.body-changed", 5, withBreak.replacing("}}\n", with: "}}"))
        add("notion", "webhook.algorithm", 3, genuine(platform: "notion", algorithm: .sha1))
        add("jira", "webhook.algorithm", 3, genuine(platform: "jira", algorithm: .sha512, prefix: "sha512="))
        add("github", "webhook.notation", 3, genuine(platform: "github", prefix: ""))
        add("slack", "webhook.notation", 4, genuine(platform: "slack", prefix: "v1="))
        add("slack", "webhook.stale", 3, genuine(platform: "slack", time: time - 301))
        add("n8n", "webhook.stale", 4, genuine(platform: "n8n", time: time * 1_000))
        add("github", "webhook.header-missing", 1, "Content-Type: application/json\r\n\r\n\(body)")
        let withoutTime = genuine(platform: "slack").replacing("X-Slack-Request-Timestamp: \(time)\r\n", with: "")
        add("slack", "webhook.header-missing", 1, withoutTime)
        add("github", "webhook.algorithm", 1, "X-Hub-Signature: sha1=00\r\n\r\n\(body)")
        add("notion", "webhook.secret-form", 3, genuine(platform: "notion", secret: secret + "\n"))
        add("jira", "webhook.signature-mismatch", 3, genuine(platform: "jira", secret: "another one"))
        add("salesforce", "webhook.organisation", 3, outbound("00D000000000001AAA"))
        let documentType = "<!DOCTYPE a [<!ENTITY b SYSTEM \"file:///etc/passwd\">]>"
        add("salesforce", "webhook.document-type", 3, outbound(secret, documentType))
        add("salesforce", "webhook.session-sent", 3, outbound(secret, session: "00D!AQ"))
        for index in faults.indices { faults[index].number = index }
        return faults
    }()
}
