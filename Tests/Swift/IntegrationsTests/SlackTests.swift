import Integrations
import JSON
import Testing

@Suite struct SlackTests {
    private let slack: Integration = Integration(.slack, ["channel": "C1"])

    @Test(arguments: ["task_completed", "task_failed", "alert_triggered"])
    func aNoticeIsFoundByItsMetadata(_ action: String) throws {
        let parameters: JSONValue = [
            "title": "Scan", "summary": "**2** [a](https://a.test/?b&c)", "url": "https://a.test/|x>",
        ]
        let run = try slack.perform(action, parameters, [reply(["ok": true, "channel": "C1", "ts": "1.50"])])
        #expect(run.lines == ["POST /api/chat.postMessage"] && run.result["id"] == "1.50")
        #expect(run.body.string("blocks.1.text.text") == "*2* <https://a.test/?b&amp;c|a>")
        #expect(run.body.string("blocks.2.elements.0.text") == "<https://a.test/%7Cx&gt;|Details>")
        let others = reply(["messages": [["text": .string(marker)]], "response_metadata": ["next_cursor": "a="]])
        let own = reply(["messages": [["ts": "1.50", "metadata": run.body[path: "metadata"]]]])
        let found = try slack.recover(action, parameters, [others, own])
        #expect(
            found.result == run.result && found.lines[1].hasSuffix("include_all_metadata=true&limit=200&cursor=a%3D"))
        #expect(try slack.recover(action, parameters, [others, reply(["messages": []])]).outcome == .absent)
        #expect(
            try slack.recover(action, parameters, [reply(["messages": [], "has_more": true])]).outcome == .inconclusive)
        #expect(try slack.recover(action, ["thread_ts": "1.2"]).lines[0].hasPrefix("GET /api/conversations.replies?"))
        #expect(try slack.recover(action, ["channel": "#general"]).outcome == .unsafe)
    }

    @Test func customBlocksCannotMention() throws {
        let text: JSONValue = ["type": "mrkdwn", "text": "*a* <!here>"]
        let blocks: JSONValue = [
            ["type": "section", "fields": [text]], ["type": "markdown", "text": "<!here> [a](https://a.test)"],
        ]
        let body = try slack.perform("custom_message", ["blocks": blocks]).body
        #expect(body[path: "blocks.0.fields.0"] == ["type": "mrkdwn", "text": "*a* &lt;!here&gt;", "verbatim": true])
        #expect(!body.encoded.contains("<"))
        let broadcast: JSONValue = [["type": "rich_text", "elements": [["type": "broadcast", "range": "here"]]]]
        for parameters: JSONValue in [
            [:], ["blocks": broadcast], ["blocks": .array(Array(repeating: ["type": "divider"], count: 51))],
        ] {
            #expect(try slack.perform("custom_message", parameters).outcome == .refused)
        }
    }

    @Test func theChallengeIsEchoed() {
        let webhook = slack.webhook(#"{"type":"url_verification","challenge":"abc"}"#)
        #expect(slack.connector.receive(webhook, for: slack.account).reply?.body == "abc")
    }

    private static let callbacks: [(JSONValue, [String])] = [
        (["type": "app_mention", "user": "U2", "text": "hi"], ["app_mention"]),
        (["type": "message", "subtype": "bot_message", "app_id": "A2"], ["message.bot_message"]),
        (["type": "reaction_added", "user": "U2"], ["reaction_added"]), (["type": "message", "app_id": "A1"], []),
        (["type": "message", "subtype": "message_changed", "message": ["user": "U1"]], []),
    ]

    @Test(arguments: callbacks)
    func ownEventsAreDropped(_ event: JSONValue, _ types: [String]) throws {
        let events = try slack.events([
            "type": "event_callback", "event_id": "Ev1", "api_app_id": "A1", "event": event,
            "authorizations": [["user_id": "U1", "is_bot": true]],
        ])
        #expect(events.map(\.type) == types && events.allSatisfy { $0.keys == ["id:Ev1"] })
    }

    @Test(arguments: [
        ("command=%2Fscan&text=a+b%26c&trigger_id=1", "command", "text", "a b&c"),
        (
            #"payload=%7B"type":"block_actions","trigger_id":"1","actions":[{"value":"v"}]%7D"#,
            "interaction.block_actions", "value", "v"
        ),
    ])
    func forms(_ body: String, _ type: String, _ field: String, _ value: String) throws {
        let events = try slack.events(
            of: slack.webhook(body, headers: ["Content-Type": "application/x-www-form-urlencoded"]))
        #expect(events.map(\.type) == [type] && events.first?.data.string(field) == value)
    }
}
