import AgentRuntime
import Digests
import Egress
import FoundationEssentials
import Integrations
import JSON

/// An event as a platform sends it, made to try a receiver. What it is about does not exist.
struct TestEvent: Sendable {
    enum Signing: Sendable {
        case genuine
        /// By somebody who does not know the secret.
        case forged
        case none
    }

    let platform: IntegrationPlatform
    let secret: Secret
    /// Names the event in every delivery of it.
    let identifier: String

    /// - Parameter marker: what the event is known by; the same gives the same event.
    init(_ platform: IntegrationPlatform, secret: Secret, marker: String) {
        (self.platform, self.secret) = (platform, secret)
        var bytes = Array(KeyedHash.code(key: Array("amas".utf8), Array(marker.utf8)).prefix(16))
        // Version 8 of RFC 9562: made by rules of our own.
        (bytes[6], bytes[8]) = (bytes[6] & 0x0F | 0x80, bytes[8] & 0x3F | 0x80)
        let digits = bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }
        identifier = [0..<4, 4..<6, 6..<8, 8..<10, 10..<16].map { digits[$0].joined() }.joined(separator: "-")
    }

    /// One delivery.
    /// - Parameters:
    ///   - time: of sending, in seconds since 1970.
    ///   - attempt: from 1.
    func request(to url: EgressURL, signing: Signing = .genuine, time: Int64, attempt: Int = 1) -> WebRequest {
        var request = WebRequest(url)
        request.method = .post
        request.followsRedirects = false
        // Each delivery is one, also where it equals another.
        request.isKept = false
        guard let scheme = platform.signatureScheme else {
            request.headers = [HTTPHeader("Content-Type", "text/xml; charset=UTF-8"), HTTPHeader("SOAPAction", "\"\"")]
            request.body = outboundMessage(signing)
            return request
        }
        request.body = (try? AgentJSON.encode(body(time))) ?? []
        request.headers = [HTTPHeader("Content-Type", "application/json")] + headers(attempt)
        if let name = scheme.timeHeader { request.headers.append(HTTPHeader(name, String(time))) }
        if let name = scheme.identifierHeader { request.headers.append(HTTPHeader(name, identifier)) }
        if signing != .none {
            let key = signing == .forged ? Array(identifier.utf8) : SignatureScheme.key(of: secret.reveal())
            let preamble = scheme.preamble(identifier: identifier, time: String(time))
            let code = KeyedHash.code(key: key, preamble + request.body)
            request.headers.append(HTTPHeader(scheme.header, scheme.text(of: code)))
        }
        return request
    }

    /// By which Slack finds out whether an address belongs to the application.
    func challenge(to url: EgressURL, time: Int64) -> WebRequest {
        var request = request(to: url, time: time)
        let body: JSONValue = ["type": "url_verification", "challenge": .string(identifier), "token": ""]
        request.body = (try? AgentJSON.encode(body)) ?? []
        guard let scheme = platform.signatureScheme else { return request }
        let text = scheme.preamble(identifier: identifier, time: String(time)) + request.body
        let code = KeyedHash.code(key: SignatureScheme.key(of: secret.reveal()), text)
        request.headers.removeAll { $0.name == scheme.header }
        request.headers.append(HTTPHeader(scheme.header, scheme.text(of: code)))
        return request
    }

    private func headers(_ attempt: Int) -> [HTTPHeader] {
        switch platform {
        case .github: [HTTPHeader("X-GitHub-Event", "star")]
        case .slack where attempt > 1:
            [HTTPHeader("X-Slack-Retry-Num", String(attempt - 1)), HTTPHeader("X-Slack-Retry-Reason", "http_timeout")]
        case .jira where attempt > 1: [HTTPHeader("X-Atlassian-Webhook-Retry", String(attempt - 1))]
        case .slack, .jira, .n8n, .notion, .salesforce: []
        }
    }

    /// The most harmless event that each platform documents.
    private func body(_ time: Int64) -> JSONValue {
        let moment = Date.ISO8601FormatStyle().format(Date(timeIntervalSince1970: Double(time)))
        let nobody = "00000000-0000-0000-0000-000000000000"
        switch platform {
        case .github:
            return [
                "action": "created", "starred_at": .string(moment),
                "repository": ["id": 0, "name": "webhook-test", "full_name": "amas/webhook-test", "private": true],
                "sender": ["id": 0, "login": "amas-webhook-test", "type": "Bot"],
            ]
        case .slack:
            let name = identifier.filter { $0 != "-" }.uppercased()
            return [
                "type": "event_callback", "token": "", "team_id": "T00000000", "api_app_id": "A00000000",
                "event_id": .string("Ev\(name)"), "event_time": .integer(time),
                "event": [
                    "type": "emoji_changed", "subtype": "remove", "names": ["amas-webhook-test"],
                    "event_ts": .string("\(time).000000"),
                ],
            ]
        case .notion:
            return [
                "id": .string(identifier), "timestamp": .string(moment), "type": "page.content_updated",
                "workspace_id": .string(nobody), "subscription_id": .string(nobody),
                "integration_id": .string(nobody), "authors": [], "attempt_number": 1,
                "entity": ["id": .string(nobody), "type": "page"], "data": ["updated_blocks": []],
            ]
        case .jira:
            return [
                "timestamp": .integer(time * 1_000), "webhookEvent": "jira:version_created",
                "version": ["id": "0", "name": "AMAS webhook test", "archived": true, "released": false],
            ]
        case .n8n, .salesforce:
            return ["type": "amas.webhook.test", "timestamp": .string(moment), "data": ["id": .string(identifier)]]
        }
    }

    /// SOAP knows neither signature nor time: a forged message is one of another organisation.
    private func outboundMessage(_ signing: Signing) -> [UInt8] {
        let own = SafeMarkup.text(secret.reveal())
        let organisation = signing == .genuine ? own : "00D000000000000AAA"
        let notification = "04l\(identifier.filter { $0 != "-" }.prefix(15))"
        let text = """
            <?xml version="1.0" encoding="UTF-8"?>
            <soapenv:Envelope xmlns:soapenv="http://schemas.xmlsoap.org/soap/envelope/" \
            xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"><soapenv:Body>\
            <notifications xmlns="http://soap.sforce.com/2005/09/outbound">\
            <OrganizationId>\(organisation)</OrganizationId><ActionId>04k000000000000AAA</ActionId>\
            <SessionId xsi:nil="true"/><EnterpriseUrl>https://example.invalid/</EnterpriseUrl>\
            <PartnerUrl>https://example.invalid/</PartnerUrl><Notification><Id>\(notification)</Id>\
            <sObject xsi:type="sf:Lead" xmlns:sf="urn:sobject.enterprise.soap.sforce.com">\
            <sf:Id>00Q000000000000AAA</sf:Id></sObject></Notification></notifications>\
            </soapenv:Body></soapenv:Envelope>
            """
        return Array(text.utf8)
    }
}

/// Text inside the elements of XML.
enum SafeMarkup {
    static func text(_ text: String) -> String {
        text.replacing("&", with: "&amp;").replacing("<", with: "&lt;").replacing(">", with: "&gt;")
    }
}
