import Egress
import JSON

extension JiraConnector {
    var events: [EventType] {
        let example: JSONValue = [
            "key": "SEC-12", "id": "10012", "project": "SEC", "summary": "Fix the login", "description": "Details",
            "issue_type": "Bug", "status": "In Progress", "previous_status": "To Do", "priority": "High",
            "labels": ["security"], "changed_fields": ["status"], "comment": "Please scan again",
            "user": "5b10ac8d82e05b22cc7d4ef5", "url": "https://acme.atlassian.net/browse/SEC-12",
            "comment_restricted": false,
        ]
        return [
            EventType("issue_created", "An issue was created.", example: example),
            EventType("issue_updated", "An issue was changed or moved to another status.", example: example),
            EventType("comment_created", "A comment was added.", example: example),
            EventType("*", "Any other event, by its webhookEvent without `jira:`.", example: example),
        ]
    }

    func receive(_ webhook: Webhook, for account: Account) -> Reception {
        if let fault = webhook.signatureFault(platform, account) { return .unauthorized(fault) }
        guard let payload = webhook.object, let name = payload.text("webhookEvent") else {
            return .malformed("the body is not a JSON object with a webhookEvent")
        }
        let type = name.hasPrefix("jira:") ? String(name.dropFirst(5)) : name
        let user =
            payload.text("user.accountId") ?? payload.text("comment.updateAuthor.accountId")
            ?? payload.text("comment.author.accountId")
        let bot = account.config.text("bot_user")
        if bot != nil, user == bot { return .ignored }
        let (issue, changes) = (payload["issue"] ?? [:], payload.list("changelog.items"))
        let markers = issue.list("fields.labels").compactMap { $0.stringValue.flatMap(Self.marker(inLabel:)) }
        let marker: String? =
            switch type {
            // It is another user's event, so a marker in it is a copy.
            case _ where bot != nil: nil
            case "issue_created": markers.count == 1 ? markers[0] : nil
            case "comment_created": Self.marker(inComment: payload.at("comment.body"))
            default: nil
            }
        let isRestricted = payload.text("comment.visibility.type") != nil || payload.at("comment.jsdPublic") == false
        let event = InboundEvent(
            type, keys: webhook.keys(id: webhook.headers["X-Atlassian-Webhook-Identifier"]),
            fields: [
                ("key", issue["key"]), ("id", issue["id"]), ("project", issue.at("fields.project.key")),
                ("summary", issue.at("fields.summary")),
                ("description", Self.plain(issue.at("fields.description")).json),
                ("issue_type", issue.at("fields.issuetype.name")), ("status", issue.at("fields.status.name")),
                ("previous_status", changes.first { $0["field"] == "status" }?["fromString"]),
                ("priority", issue.at("fields.priority.name")), ("labels", .array(issue.list("fields.labels"))),
                ("changed_fields", .array(changes.compactMap { $0["field"] })),
                ("comment", Self.plain(payload.at("comment.body")).json), ("user", user?.json),
                ("url", Self.url(of: issue.text("key"), account.config)),
                ("comment_restricted", .bool(isRestricted)),
            ], marker: marker)
        return .events([event], reply: nil)
    }

    /// Webhooks carry wiki text or ADF.
    private static func plain(_ value: JSONValue?) -> String {
        guard let value else { return "" }
        if let text = value.stringValue ?? value.text("text") { return text }
        if value["type"] == "hardBreak" { return "\n" }
        let isInline = ["paragraph", "heading", "codeBlock"].contains(value.text("type"))
        return value.list("content").map(plain).joined(separator: isInline ? "" : "\n")
    }
}
