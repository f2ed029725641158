import APICore
import ClusterState
import JSON
import Storage

/// What counts in the request of a chat client: its newest user message, its context, and its decisions. No agent gets
/// the rest.
struct ChatRequest {
    struct Decision {
        let approval: ChatID
        let isApproved: Bool
        let reason: String
    }

    private static let mostDecisions = 256

    let body: JSONValue
    /// The client's messages up to the newest of the user, and those after it.
    let earlier: [JSONValue]
    let later: [JSONValue]
    private(set) var decisions: [Decision] = []
    private(set) var busyPolicy = BusyPolicy.queue
    /// The user has pressed the Retry button.
    private(set) var asksForRetry = false
    /// The turn whose reply the retry is to replace, if the client names it.
    private(set) var replacedTask: String?
    /// The attachments that were taken out of a large body.
    private(set) var contents: [AttachmentFilter.Content] = []
    private(set) var scratch: ScratchFile?

    private init(_ call: Call, _ limits: APILimits) async throws(Problem) {
        if let filter = call.bodyFilter as? AttachmentFilter { (contents, scratch) = await filter.finish() }
        do throws(JSONError) {
            body = JSONValue(try JSONReader.read(call.body, limits: limits.promptJSON))
        } catch {
            throw Problem(error)
        }
        guard let messages = body["messages"]?.arrayValue else { throw .invalid("messages", "must be an array") }
        let end = messages.lastIndex { $0["role"] == "user" }.map { $0 + 1 } ?? 0
        earlier = Array(messages[..<end])
        later = Array(messages[end...])
    }

    init(aiSDK call: Call, _ limits: APILimits) async throws(Problem) {
        try await self.init(call, limits)
        busyPolicy = try BusyPolicy(body["if_busy"], field: "if_busy")
        asksForRetry = body["trigger"] == "regenerate-message"
        replacedTask = ChatID(body["messageId"]?.stringValue).flatMap { $0.detail.isEmpty ? $0.task : nil }
        for part in later.last?["parts"]?.arrayValue ?? [] where part["state"] == "approval-responded" {
            try addDecision(on: part["approval"]?["id"], part["approval"], field: "approval")
        }
    }

    init(agUI call: Call, _ limits: APILimits) async throws(Problem) {
        try await self.init(call, limits)
        busyPolicy = try BusyPolicy(body["forwardedProps"]?["if_busy"], field: "forwardedProps.if_busy")
        // The protocol has no request for a retry.
        let retry = body["forwardedProps"]?["retry"] ?? .null
        guard retry == .null || retry.boolValue != nil else {
            throw .invalid("forwardedProps.retry", "must be true or false")
        }
        asksForRetry = retry == true
        replacedTask = repliedTask
        for entry in body["resume"]?.arrayValue ?? [] {
            let payload: JSONValue? = entry["status"] == "resolved" ? entry["payload"] : ["approved": false]
            try addDecision(on: entry["interruptId"], payload, field: "resume")
        }
    }

    private mutating func addDecision(on id: JSONValue?, _ answer: JSONValue?, field: String) throws(Problem) {
        guard let approval = ChatID(id?.stringValue), let isApproved = answer?["approved"]?.boolValue else {
            throw .invalid(field, "must have the ID of an approval request, and approved as true or false")
        }
        let reason = answer?["reason"]?.stringValue ?? ""
        guard !reason.utf8.contains(0) else { throw .invalid(field, "the reason must not contain U+0000") }
        guard decisions.count < Self.mostDecisions else {
            throw .invalid(field, "a request may have at most \(Self.mostDecisions) decisions")
        }
        decisions.append(Decision(approval: approval, isApproved: isApproved, reason: reason))
    }

    /// What the page has to say about itself. An AG-UI client sends an empty list if there is nothing.
    var context: JSONValue? { body["context"].flatMap { $0 == .null || $0 == [] ? nil : $0 } }

    /// The turn of whose reply the client has a part. The IDs of reasoning name the first try of a retried turn.
    var repliedTask: String? { later.compactMap { ChatID($0["id"]?.stringValue) }.last { !$0.isOfReasoning }?.task }

    /// Whether the client has a part of this turn's reply before its newest message.
    func hasEarlierReply(of task: String) -> Bool {
        earlier.contains { $0["role"] != "user" && ChatID($0["id"]?.stringValue)?.task == task }
    }

    /// The client steers a reply that it cannot name, and which may have finished before the message arrives.
    var steersUnknownReply: Bool {
        busyPolicy == .steer && repliedTask == nil && earlier.dropLast().last?["role"] == "user"
    }

    /// The AI SDK has `parts`, and AG-UI has `content` as text or as such parts.
    func newestMessage() throws(Problem) -> (id: String, text: String, attachments: [ChatAttachment]) {
        guard let message = earlier.last, let id = message["id"]?.stringValue, !id.isEmpty else {
            throw .invalid("messages", "must have a user message with an id")
        }
        let content = message["parts"] ?? message["content"]
        let parts = content?.arrayValue ?? []
        let texts = parts.filter { $0["type"] == "text" }.compactMap { $0["text"]?.stringValue }
        let text = content?.stringValue ?? texts.joined(separator: "\n")
        let attachments = try parts.map(ChatAttachment.init).compactMap(\.self)
        guard texts.count + attachments.count == parts.count, !text.isEmpty || !attachments.isEmpty else {
            throw .invalid("messages", "the newest user message must have text or files, and nothing else")
        }
        guard attachments.count <= FileReference.maximumCount else {
            throw .invalid("messages", "a message can have \(FileReference.maximumCount) files")
        }
        return (id, text, attachments)
    }
}

/// The values of `if_busy` that a token may use.
enum BusyPolicy: String, CaseIterable {
    case queue, reject, steer

    init(_ value: JSONValue?, field: String) throws(Problem) {
        guard let policy = BusyPolicy(rawValue: value == nil || value == .null ? "queue" : value?.stringValue ?? "")
        else {
            throw .invalid(
                field, "must be queue, reject or steer with a conversation token; cancel the turn to stop it")
        }
        self = policy
    }
}
