import JSON

extension SlackConnector {
    var events: [EventType] {
        let common: JSONValue = ["team": "T0123", "channel": "C0123", "user": "U0123"]
        let message = common.merging([
            "text": "Scan the shop", "ts": "1767225600.000100", "thread_ts": "1767225600.000100", "reaction": .null,
        ])
        return [
            EventType("app_mention", "A user mentioned the app.", example: message),
            EventType("message", "A message was posted; the subtype is Slack's.", example: message),
            EventType("command", "A slash command.", example: common.merging(["command": "/scan", "text": "shop"])),
            EventType(
                "interaction", "A button, menu or shortcut was used; the subtype is Slack's, such as block_actions.",
                example: common.merging(["action_id": "scan", "value": "shop", "ts": "1767225600.000100"])),
            EventType("*", "Any other event of the Events API.", example: message.merging(["reaction": "eyes"])),
        ]
    }

    func receive(_ webhook: Webhook, for account: Account) -> Reception {
        // Slack does not sign the request with which it checks the certificate of a command's URL.
        if webhook.body.count <= 1_024, webhook.object?.text("ssl_check") == "1" { return .ignored }
        if let fault = webhook.signatureFault(platform, account) { return .unauthorized(fault) }
        guard let payload = webhook.object else { return .malformed("the body is neither a JSON object nor a form") }
        switch payload.text("type") {
        case "url_verification":
            guard let challenge = payload.text("challenge") else { return .malformed("the challenge is missing") }
            return .events([], reply: WebhookReply(contentType: "text/plain; charset=utf-8", body: challenge))
        case "event_callback": return Self.callback(payload, account.config)
        default: break
        }
        guard let trigger = payload.text("trigger_id") else { return .ignored }
        let keys = [Webhook.key(id: trigger)]
        let event: InboundEvent
        if let command = payload["command"] {
            event = InboundEvent(
                "command", keys: keys,
                fields: [
                    ("team", payload["team_id"]), ("channel", payload["channel_id"]), ("user", payload["user_id"]),
                    ("command", command), ("text", payload["text"]),
                ])
        } else {
            let action = payload.list("actions").first
            event = InboundEvent(
                "interaction", payload.text("type"), keys: keys,
                fields: [
                    ("team", payload.at("team.id")), ("channel", payload.at("channel.id")),
                    ("user", payload.at("user.id")), ("action_id", action?["action_id"] ?? payload["callback_id"]),
                    ("value", action?["value"] ?? action?.at("selected_option.value")),
                    ("ts", payload.at("container.message_ts")),
                ])
        }
        // Slack shows the body of the reply to the user.
        return .events([event], reply: WebhookReply(contentType: "text/plain; charset=utf-8", body: ""))
    }

    private static func callback(_ payload: JSONValue, _ config: Config) -> Reception {
        guard let event = payload["event"], let id = payload.text("event_id") else {
            return .malformed("event or event_id is missing")
        }
        // An edit carries the message one level deeper.
        let message = event.at("message") ?? event
        let bots = payload.list("authorizations").filter { $0["is_bot"] == true }.map { $0.text("user_id") }
        let user = message.text("user") ?? message.text("user.id")
        let app = message.text("app_id") ?? message.text("bot_profile.app_id")
        if user != nil && (bots + [config.text("bot_user")]).contains(user) { return .ignored }
        if app != nil && app == payload.text("api_app_id") { return .ignored }
        let timestamp = message.at("ts") ?? event.at("item.ts")
        let channel = event.text("channel") ?? event.text("channel.id") ?? event.text("item.channel")
        let inbound = InboundEvent(
            event.text("type"), event.text("subtype"), keys: [Webhook.key(id: id)],
            fields: [
                ("team", payload["team_id"]), ("channel", channel?.json), ("user", user?.json),
                ("text", message.at("text") ?? ""), ("ts", timestamp),
                ("thread_ts", message.at("thread_ts") ?? timestamp), ("reaction", event["reaction"]),
            ], marker: event.text("type") == "message" ? marker(of: event) : nil)
        return .events([inbound], reply: nil)
    }
}
