import APICore
import APISupport
import Access
import ClusterState
import JSON
import Telemetry

/// One client's side of the protocol as a value: texts and heartbeats in, actions out. Times are milliseconds of any
/// clock that does not go back.
struct WebSocketSession: Sendable {
    enum Action: Equatable, Sendable {
        case send([UInt8])
        case subscribe(EventChannel, since: ResumePoint?, filter: EventFilter?, id: String?)
        case follow(taskID: String, from: StreamCursor, id: String?)
        case unsubscribe(EventChannel, id: String?)
        /// The client may not see this channel, and is told so.
        case refuse(EventChannel, id: String?)
        /// The client shows a newer credential.
        case renew(token: String, id: String?)
        case ping
        case close(code: UInt16, reason: String)
    }

    /// Close codes that are ours or not named by NIO.
    enum CloseCode {
        static let invalidText: UInt16 = 1007
        static let policy: UInt16 = 1008
        static let restart: UInt16 = 1012
        static let tryAgainLater: UInt16 = 1013
        static let unauthenticated: UInt16 = 4401
        static let stale: UInt16 = 4408
        static let tooMany: UInt16 = 4429

        static func maySend(_ code: UInt16) -> Bool {
            switch code {
            case 1000...1003, 1007...1014, 3000...4999: true
            default: false
            }
        }
    }

    private let limits: APILimits
    /// What the client may do.
    var permissions: Set<Permission>
    private(set) var channels: Set<EventChannel> = []
    private var messages: Allowance
    private var silentHeartbeats = 0
    private var idleHeartbeats = 0

    init(limits: APILimits, permissions: Set<Permission>, now: Int64) {
        self.limits = limits
        self.permissions = permissions
        messages = Allowance(burst: limits.socketMessageBurst, perSecond: limits.socketMessagesPerSecond, now: now)
    }

    // MARK: From the client

    /// Any frame is a sign of life.
    mutating func heard() { silentHeartbeats = 0 }

    mutating func received(_ text: [UInt8], now: Int64) -> [Action] {
        heard()
        guard messages.take(at: now) else { return [.close(code: CloseCode.policy, reason: "too many messages")] }
        // RFC 6455, section 8.1: whatever else is wrong with it.
        guard String(validating: text, as: UTF8.self) != nil else {
            return [.close(code: CloseCode.invalidText, reason: "invalid UTF-8")]
        }
        let node: JSONNode
        do throws(JSONError) {
            node = try JSONReader.read(text, limits: limits.json)
        } catch {
            return [.send(Self.error("malformed_json", error.explanation, id: nil))]
        }
        guard case .object(let members) = node.value else {
            return [.send(Self.error("bad_message", "must be an object", id: nil))]
        }
        // A misspelled `since` would silently lose what was to be resumed.
        let id = node["id"]?.stringValue
        // Whoever numbers its messages would wait for ever for the answer with the number.
        if id == nil, let given = node["id"], !given.isNull {
            return [.send(Self.error("bad_message", "id must be a string", id: nil))]
        }
        if let unknown = members.first(where: { !Self.fields.contains($0.name) }) {
            return [.send(Self.error("bad_message", "\(unknown.name) is unknown", id: id))]
        }
        return handle(node, id)
    }

    private static let fields: Set = ["type", "command", "id", "channel", "task_id", "since", "filter", "token"]

    private mutating func handle(_ message: JSONNode, _ id: String?) -> [Action] {
        // The original commands are the same under other names.
        let type = message["type"]?.stringValue ?? message["command"]?.stringValue
        switch type {
        case "ping": return [.send(Self.text("pong", id: id))]
        case "refresh":
            guard let token = message["token"]?.stringValue else {
                return [.send(Self.error("bad_message", "token must be an access token or an API key", id: id))]
            }
            return [.renew(token: token, id: id)]
        case "subscribe", "unsubscribe":
            guard let channel = message["channel"]?.stringValue.flatMap(EventChannel.init) else {
                let expected = "channel must be task:<id>, stream:<id>, tasks, agents, providers or cluster"
                return [.send(Self.error("unknown_channel", expected, id: id))]
            }
            return change(channel, isWanted: type == "subscribe", message, id)
        case "subscribe_task", "unsubscribe_task":
            guard let channel = message["task_id"]?.stringValue.flatMap({ EventChannel("task:\($0)") }) else {
                return [.send(Self.error("unknown_channel", "task_id must be a task ID", id: id))]
            }
            return change(channel, isWanted: type == "subscribe_task", message, id)
        default:
            return [.send(Self.error("bad_message", "type must be subscribe, unsubscribe, refresh or ping", id: id))]
        }
    }

    private mutating func change(
        _ channel: EventChannel, isWanted: Bool, _ message: JSONNode, _ id: String?
    ) -> [Action] {
        guard isWanted else {
            channels.remove(channel)
            return [.unsubscribe(channel, id: id)]
        }
        guard permissions.contains(channel.permission) else { return [.refuse(channel, id: id)] }
        guard channels.contains(channel) || channels.count < limits.subscriptionsPerSocket else {
            let limit = "a WebSocket can have at most \(limits.subscriptionsPerSocket) subscriptions"
            return [.send(Self.error("too_many", limit, id: id))]
        }
        do throws(BadField) {
            if case .stream(let taskID) = channel {
                let cursor = try Self.streamCursor(in: message)
                channels.insert(channel)
                return [.follow(taskID: taskID, from: cursor, id: id)]
            }
            let since = try Self.resumePoint(message["since"])
            let filter = try filter(message["filter"], of: channel)
            channels.insert(channel)
            return [.subscribe(channel, since: since, filter: filter, id: id)]
        } catch {
            return [.send(Self.error(error.code, error.message, id: id))]
        }
    }

    /// The client has not got the channel after all.
    mutating func leave(_ channel: EventChannel) { channels.remove(channel) }

    private struct BadField: Error {
        var code: String
        var message: String
    }

    private static func streamCursor(in message: JSONNode) throws(BadField) -> StreamCursor {
        guard message["filter"]?.isNull ?? true else {
            throw BadField(code: "bad_filter", message: "a stream does not support filters")
        }
        guard let since = message["since"], !since.isNull else { return StreamCursor() }
        guard let cursor = StreamCursor(since.stringValue ?? since.integerValue?.description ?? "") else {
            throw BadField(code: "bad_since", message: "since \(StreamCursor.expectation)")
        }
        return cursor
    }

    private static func resumePoint(_ node: JSONNode?) throws(BadField) -> ResumePoint? {
        guard let node, !node.isNull else { return nil }
        guard let epoch = node["epoch"]?.stringValue, let text = node["offset"]?.stringValue,
            let offset = EventOffset(text)
        else {
            throw BadField(
                code: "bad_since", message: "since must be {\"epoch\": …, \"offset\": …} from an event")
        }
        return ResumePoint(epoch: epoch, offset: offset)
    }

    private func filter(_ node: JSONNode?, of channel: EventChannel) throws(BadField) -> EventFilter? {
        guard let node, !node.isNull else { return nil }
        guard channel.permission == .readTasks else {
            throw BadField(
                code: "bad_filter", message: "\(channel.name) does not support filters: it has no task events")
        }
        do throws(Problem) {
            return try EventFilter(node, limits: limits)
        } catch {
            let field = error.fields.first
            throw BadField(code: "bad_filter", message: "\(field?.field ?? "filter") \(field?.message ?? "is invalid")")
        }
    }

    // MARK: Time

    /// Every `heartbeatSeconds`. The ping makes even a client that only listens say something.
    mutating func heartbeat(time: String) -> [Action] {
        guard silentHeartbeats < limits.silentHeartbeats else {
            return [.close(code: CloseCode.stale, reason: "ping timeout")]
        }
        guard !channels.isEmpty || idleHeartbeats < limits.idleHeartbeats else {
            return [.close(code: CloseCode.stale, reason: "no subscriptions")]
        }
        silentHeartbeats += 1
        idleHeartbeats = channels.isEmpty ? idleHeartbeats + 1 : 0
        let text = JSONWriter.document { json in
            json.object { json in
                json.field("type", "heartbeat")
                json.field("at", time)
            }
        }
        return [.send(text), .ping]
    }

    // MARK: Texts

    static func text(_ type: String, id: String?) -> [UInt8] {
        JSONWriter.document { json in
            json.object { json in
                json.field("type", type)
                if let id { json.field("id", id) }
            }
        }
    }

    /// - Parameter end: of the credential, in microseconds since 1970; nil if it has none.
    static func refreshed(until end: UInt64?, id: String?) -> [UInt8] {
        JSONWriter.document { json in
            json.object { json in
                json.field("type", "refreshed")
                if let id { json.field("id", id) }
                json.field("expires_at", end.map { WallTime(unsigned: $0).rfc3339 })
            }
        }
    }

    static func error(_ code: String, _ message: String, id: String?) -> [UInt8] {
        JSONWriter.document { json in
            json.object { json in
                json.field("type", "error")
                json.field("code", code)
                json.field("message", message)
                if let id { json.field("id", id) }
            }
        }
    }
}
