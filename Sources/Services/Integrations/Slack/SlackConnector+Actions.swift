import Egress
import JSON

extension SlackConnector {
    /// The `event_type` of the metadata that holds a message's marker.
    static let markerType: String = "amas_delivery"
    private static let maximumBlocks: Int = 50

    private static let destination: [Field] = [
        Field("channel", .text, "The channel's id; config.channel by default."),
        Field("thread_ts", .text, "The `ts` of the message to reply to."),
    ]
    private static let notice: [Field] = [
        Field("title", .text, "The headline."), Field("summary", .markdown, "The text."),
        Field("url", .text, "A link to the details."), Field("task_id", .text, "The task's id."),
    ]

    static let taskCompleted: Action = Action(
        "task_completed", "Reports that a task has completed.", destination + notice
    ) { try postNotice("✅ Task completed", $0) }

    static let taskFailed: Action = Action("task_failed", "Reports that a task has failed.", destination + notice) {
        try postNotice("❌ Task failed", $0)
    }

    static let alertTriggered: Action = Action(
        "alert_triggered", "Reports an alert.", destination + notice + [Field("severity", .text, "The severity.")]
    ) { try postNotice("⚠️ Alert" + ($0.text("severity").map { " (\($0.line(limitedTo: 20)))" } ?? ""), $0) }

    static let customMessage: Action = Action(
        "custom_message", "Posts a message.",
        destination + [
            Field("text", .markdown, "The message. With `blocks`, only notifications show it."),
            Field("blocks", .list, "At most 50 Block Kit blocks. Their texts cannot link or mention."),
        ]
    ) { input in
        let text = RichText(parameter: input.text("text") ?? "")
        let given = input.parameters.list("blocks")
        guard given.count <= maximumBlocks else {
            throw Refusal("parameters.blocks has \(given.count) blocks; the limit is \(maximumBlocks)")
        }
        guard given.allSatisfy({ $0.text("type") != nil }) else {
            throw Refusal("each of parameters.blocks must be an object with a type")
        }
        let blocks = try given.isEmpty ? text.slackSections().map(section) : given.map(inert)
        guard !blocks.isEmpty else { throw Refusal("parameters.text or parameters.blocks is required") }
        return try post(blocks, notification: text.isEmpty ? "Message from AMAS" : text.plain, input)
    }

    private static func postNotice(_ label: String, _ input: ActionInput) throws -> Stage {
        let headline = label + (input.text("title").map { ": \($0)" } ?? "")
        let header = plain(headline, 150)
        var blocks: [JSONValue] = [["type": "header", "text": header]]
        var context: [JSONValue] = []
        if let task = input.text("task_id") {
            context.append(mrkdwn("Task " + RichText.slack(RichText.Run(text: task.line(limitedTo: 200)))))
        }
        if let url = input.text("url") {
            guard RichText.isWebAddress(url), url.utf8.count <= 500, url.utf8.allSatisfy({ $0 > 32 }) else {
                throw Refusal("parameters.url must be an HTTP or HTTPS URL of at most 500 bytes")
            }
            context.append(mrkdwn(RichText.slack(RichText.Run(text: "Details", style: RichText.Style(link: url)))))
        }
        if !context.isEmpty { blocks.append(["type": "context", "elements": .array(context)]) }
        let summary = RichText(parameter: input.text("summary") ?? "").slackSections(beside: blocks)
        blocks.insert(contentsOf: summary.map(section), at: 1)
        return try post(blocks, notification: headline, input)
    }

    private static func post(_ blocks: [JSONValue], notification: String, _ input: ActionInput) throws -> Stage {
        let channel = try input.required("channel", orSetting: true)
        let message = JSONValue.compact([
            "channel": channel.json, "thread_ts": input.text("thread_ts")?.json,
            "text": RichText.slackPlain(InertText.withoutReferences(notification).limited(to: 600)).json,
            "blocks": .array(blocks), "mrkdwn": false, "unfurl_links": false, "unfurl_media": false,
            "metadata": ["event_type": markerType.json, "event_payload": ["marker": input.marker.json]],
        ])
        let step = Step.write(PlatformRequest(.post, path("chat.postMessage", input.config), json: message)) {
            posted($0.json, channel: $0.json.text("channel") ?? channel)
        }
        // A conversation can be read only by its id, not by its name or by a user's id.
        let isReadable = channel.isWord() && channel == channel.uppercased() && "CDG".contains(channel.prefix(1))
        return Stage(step, isReadable ? .verifiable(find(in: channel, input)) : .unsafe)
    }

    private static func find(in channel: String, _ input: ActionInput, cursor: String? = nil, page: Int = 1) -> Step {
        let thread = input.text("thread_ts")
        let path = path(thread == nil ? "conversations.history" : "conversations.replies", input.config).withQuery([
            "channel": channel, "ts": thread, "oldest": String(input.lookupStart), "include_all_metadata": "true",
            "limit": "200", "cursor": cursor,
        ])
        return .read(PlatformRequest(.get, path)) { response in
            guard let messages = response.json["messages"]?.arrayValue else { return .unreadableList }
            if let message = messages.first(where: { marker(of: $0) == input.marker }) {
                return posted(message, channel: channel)
            }
            guard let next = response.json.text("response_metadata.next_cursor") else {
                return response.json["has_more"] == true ? .unreadableList : .absent
            }
            return page < Stage.maximumPages ? find(in: channel, input, cursor: next, page: page + 1) : .tooManyPages
        }
    }

    /// Only apps can attach metadata, so no text can pass for a marker.
    static func marker(of message: JSONValue) -> String? {
        message.text("metadata.event_type") == markerType ? message.text("metadata.event_payload.marker") : nil
    }

    private static func posted(_ message: JSONValue, channel: String) -> Step {
        .done(.compact(["id": message["ts"], "ts": message["ts"], "channel": channel.json]))
    }

    private static func plain(_ text: String, _ limit: Int) -> JSONValue {
        let inert = InertText.withoutReferences(text).replacing("<", with: "<\(InertText.separator)")
        return ["type": "plain_text", "text": inert.line(limitedTo: limit).json, "emoji": false]
    }

    /// `verbatim` keeps Slack from linking URLs, channel names and mentions by itself.
    private static func mrkdwn(_ text: String) -> JSONValue { ["type": "mrkdwn", "text": text.json, "verbatim": true] }

    private static func section(_ text: String) -> JSONValue { ["type": "section", "text": mrkdwn(text)] }

    /// Block Kit whose texts, which may come from a template's values, cannot link or mention.
    private static func inert(_ value: JSONValue) throws -> JSONValue {
        if let elements = value.arrayValue { return .array(try elements.map(inert)) }
        guard case .object = value else { return value }
        switch value.text("type") {
        case "mrkdwn": return mrkdwn(RichText.slackPlain(value.text("text") ?? " ").limited(to: 3_000))
        case "markdown":
            let text = RichText(markdown: MarkdownText.withoutLinks(value.text("text") ?? ""))
            return section(text.slack.limited(to: 3_000))
        case "header": return value.merging(["text": plain(value.text("text.text") ?? "", 150)])
        case "user", "usergroup", "broadcast": throw Refusal("parameters.blocks may not contain mentions")
        default:
            return JSONValue(
                pairs: try value.pairs.map { name, member in
                    guard name == "fields", let fields = try inert(member).arrayValue else {
                        return (name, try inert(member))
                    }
                    let short = fields.map { $0.merging(["text": ($0.text("text") ?? " ").limited(to: 2_000).json]) }
                    return (name, .array(short))
                })
        }
    }
}
