public import Egress
public import JSON

/// An inbound request, as it arrived.
public struct Webhook: Sendable {
    public var headers: [HTTPHeader]
    /// The query parameter `token`, for a platform that signs nothing.
    public var token: Secret?
    public var body: [UInt8]
    /// Seconds since 1970.
    public var now: Int64

    public init(headers: [HTTPHeader], token: Secret? = nil, body: [UInt8], now: Int64) {
        (self.headers, self.token, self.body, self.now) = (headers, token, body, now)
    }
}

public enum Reception: Sendable {
    /// The sender is not authenticated. The reason is shown to it, and so contains nothing that was computed.
    case unauthorized(String)
    /// The sender is authenticated, but the body cannot be read.
    case malformed(String)
    /// An unsigned request that offers the credential `webhook_secret`.
    case offer(Secret)
    /// The reply is sent once the events are committed. There are none for a handshake and for what AMAS caused itself.
    case events([InboundEvent], reply: WebhookReply?)
}

/// The body that a platform expects with status 200.
public struct WebhookReply: Sendable, Equatable {
    public var contentType: String
    public var body: String

    public init(contentType: String, body: String) { (self.contentType, self.body) = (contentType, body) }
}

public struct InboundEvent: Sendable, Equatable {
    /// The most that `data` may take as JSON; connectors shorten long texts.
    public static let maximumBytes: Int = 32 << 10

    /// Without the platform's name, such as `pull_request.opened`.
    public var type: String
    /// A redelivery has at least one of these again, and no other event has any.
    public var keys: [String]
    /// An object with the fields of its `EventType`.
    public var data: JSONValue
    /// The delivery marker in the object that this event created, if it has one.
    public var marker: String?

    public init(type: String, keys: [String], data: JSONValue, marker: String? = nil) {
        (self.type, self.keys, self.data, self.marker) = (type, keys, data, marker)
    }
}

/// A family of inbound events. Rules are checked against it when they are saved.
public struct EventType: Sendable {
    /// An event's type is this, or this followed by a dot and a subtype. `*` describes all other events.
    public var name: String
    public var summary: String
    /// An example of `data` with every field. A rule may name any path below an empty object.
    public var example: JSONValue

    public init(_ name: String, _ summary: String, example: JSONValue) {
        (self.name, self.summary, self.example) = (name, summary, example)
    }
}
