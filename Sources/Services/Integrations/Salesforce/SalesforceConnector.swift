import AnalysisKit
import Egress
import JSON

struct SalesforceConnector: Connector {
    let platform: IntegrationPlatform = .salesforce
    let defaultBaseURL: String? = nil
    let requestsPerMinute: Int = 60
    let concurrency: Int = 4

    private static let acknowledgement: WebhookReply = WebhookReply(
        contentType: "text/xml; charset=utf-8",
        body: """
            <?xml version="1.0" encoding="UTF-8"?>\
            <soapenv:Envelope xmlns:soapenv="http://schemas.xmlsoap.org/soap/envelope/"><soapenv:Body>\
            <notificationsResponse xmlns="http://soap.sforce.com/2005/09/outbound"><Ack>true</Ack>\
            </notificationsResponse></soapenv:Body></soapenv:Envelope>
            """)

    var settings: [Field] {
        [
            Field("api_version", .text, "The REST API version.", default: "v68.0"),
            Field("external_id_field", .text, "A unique external id field of leads, opportunities and activities."),
            Field("assignment_rules", .flag, "Whether lead assignment rules run.", default: false),
            Field("allow_duplicates", .flag, "Whether to save a record about which a duplicate rule only alerts."),
            Field("organization_id", .text, "Outbound messages of any other organization are rejected."),
            Field("username", .text, "The user of the JWT bearer flow."),
            Field("audience", .text, "The audience of the JWT bearer flow.", default: "https://login.salesforce.com"),
            Field("bot_user", .text, "The id of the user that AMAS acts as. Its changes are dropped."), OAuth.tokenURL,
        ]
    }

    var credentials: [Field] {
        OAuth.credentials + [
            Field("private_key", .text, "The RSA key of the JWT bearer flow, in PEM format."),
            Field("token", .text, "An access token, which is not renewed."),
            Field("webhook_secret", .text, "The `token` in the URL of outbound messages."),
        ]
    }

    var actions: [Action] { [Self.createLead, Self.updateLead, Self.createOpportunity, Self.logActivity] }

    var events: [EventType] {
        [
            EventType(
                "record", "An outbound message; the subtype is the object's name in lower case, such as lead.",
                example: [
                    "object_type": "Lead", "id": "00Q5g00000AbCdEEAV", "website": "https://example.com", "fields": [:],
                ])
        ]
    }

    static func root(_ config: Config) -> String {
        let version = config.text("api_version") ?? "v68.0"
        return "/services/data/\(version.hasPrefix("v") ? "" : "v")\(PercentEncoding.encode(version))"
    }

    static func isID(_ text: String) -> Bool { text.isWord() && [15, 18].contains(text.utf8.count) }

    func problems(with account: Account) -> [FieldFault] {
        let config = account.config
        var faults = OAuth.faults(in: account) + PrivateKey.faults(in: account)
        if account["client_id"] == nil, account["refresh_token"] == nil,
            account["client_secret"] != nil || account["private_key"] != nil
        {
            faults.append(FieldFault("credentials.client_id", "is required with client_secret or private_key"))
        }
        if account["private_key"] != nil, config.text("username") == nil {
            faults.append(FieldFault("config.username", "is required with private_key"))
        }
        if let version = config.text("api_version"), version.wholeMatch(of: /v?[0-9]+\.[0-9]/) == nil {
            faults.append(FieldFault("config.api_version", "must be a version such as v68.0"))
        }
        if config.text("external_id_field")?.isWord(allowing: "_") == false {
            faults.append(FieldFault("config.external_id_field", "must be an API name such as AMAS_Marker__c"))
        }
        return faults
            + ["organization_id", "bot_user"].filter { config.text($0).map(Self.isID) == false }
            .map { FieldFault("config.\($0)", "must be a Salesforce id of 15 or 18 characters") }
    }

    func authorization(for account: Account, now: Int64) -> Authorization {
        let url = account.config.baseURL + "/services/oauth2/token"
        guard account["refresh_token"] == nil, let client = account["client_id"]?.reveal() else {
            return OAuth.authorization(account, url: url, encoding: .form)
        }
        let fields: [(name: String, value: String)]
        if let key = account["private_key"] {
            let claims = JSONValue.compact([
                "iss": client.json, "sub": account.config["username"], "exp": .integer(now + 180),
                "aud": account.config["audience"] ?? "https://login.salesforce.com",
            ])
            guard let assertion = PrivateKey.webToken(claims: claims, pem: key) else {
                return .unavailable("credentials.private_key \(PrivateKey.unusable)")
            }
            fields = [("grant_type", "urn:ietf:params:oauth:grant-type:jwt-bearer"), ("assertion", assertion.reveal())]
        } else if let secret = account["client_secret"] {
            fields = [("grant_type", "client_credentials"), ("client_id", client), ("client_secret", secret.reveal())]
        } else {
            return .unavailable("credentials.client_id needs client_secret or private_key")
        }
        return .token(OAuth.request(account, url: url, encoding: .form, fields: fields))
    }

    func test(_ config: Config) -> Step {
        .read(PlatformRequest(.get, Self.root(config) + "/")) {
            .done(.compact(["identity": $0.json["identity"], "api_usage": $0.headers["Sforce-Limit-Info"]?.json]))
        }
    }

    func verdict(on response: PlatformResponse, now: Int64) -> Verdict {
        let errors = response.json.arrayValue ?? []
        let codes = errors.compactMap { $0.text("errorCode") }
        if (400...499).contains(response.status) {
            // The quota is that of a rolling day, and no header says when calls are possible again.
            if codes.contains("REQUEST_LIMIT_EXCEEDED") {
                return .limited(seconds: response.retryAfter(now: now) ?? 900)
            }
            if codes.contains("UNABLE_TO_LOCK_ROW") { return .limited(seconds: nil) }
        }
        if response.status == 300 { return .refused(response.reason("several records have this external id")) }
        let messages = errors.map {
            [$0.text("errorCode"), $0.text("message")].compactMap(\.self).joined(separator: ": ")
        }
        return .standard(response, now: now, message: messages.joined(separator: "; "))
    }

    func receive(_ webhook: Webhook, for account: Account) -> Reception {
        if let fault = Webhook.tokenFault(webhook.token?.reveal(), account) { return .unauthorized(fault) }
        if ByteSearch.contains("<!DOCTYPE", in: webhook.body) { return .malformed("a document type is not allowed") }
        guard let message = try? OutboundMessage(webhook.body, named: "body", interrupt: Interrupt()),
            (1...100).contains(message.records.count), message.records.allSatisfy({ !$0.notification.isEmpty })
        else { return .malformed("the body is not an outbound message with 1 to 100 notifications") }
        if let own = account.config.text("organization_id"), !OutboundMessage.isSame(message.organisation, own) {
            return .unauthorized("the message is from another organization")
        }
        return .events(message.records.compactMap { Self.event($0, account.config) }, reply: Self.acknowledgement)
    }

    private static func event(_ record: OutboundMessage.Record, _ config: Config) -> InboundEvent? {
        let fields = JSONValue(pairs: record.fields.map { ($0.name, $0.value.json) })
        let bot = config.text("bot_user")
        if let bot, OutboundMessage.isSame(fields.text("LastModifiedById") ?? "", bot) { return nil }
        // A message does not say whether the record was created or updated.
        let isNew = fields.text("CreatedDate") != nil && fields["CreatedDate"] == fields["LastModifiedDate"]
        let marker = config.text("external_id_field").map { fields.text($0) } ?? marker(in: fields)
        // Users often leave out the scheme.
        let website = fields.text("Website").map { $0.contains("://") ? $0 : "https://\($0)" }
        return InboundEvent(
            "record", record.type.lowercased(), keys: [Webhook.key(id: record.notification)],
            fields: [
                ("object_type", record.type.json), ("id", fields["Id"]), ("website", website?.json), ("fields", fields),
            ],
            marker: isNew ? marker : nil)
    }
}
