import Egress
import JSON

/// What a wire format must say of itself: pure functions from a call to what is sent, and from what came to an answer.
protocol WireDialect {
    /// What follows the base URL, a query included.
    static func chatPath(model: String, isStream: Bool) -> String
    /// Nil where the vendor makes no vectors of texts.
    static func embeddingsPath(model: String) -> String?
    /// The fields that carry the key, and those that every request must have.
    static func headers(_ key: ProviderKey?) -> [HTTPHeader]

    static func body(_ chat: ChatRequest, for provider: ProviderConfiguration, isStream: Bool) -> JSONValue
    static func body(_ embeddings: EmbeddingRequest, model: String, quirks: ProviderQuirks) -> JSONValue

    /// The answer in the body of a 2xx response, nil where there is none. Ids that are missing are left empty.
    static func completion(_ answer: JSONValue) -> ChatCompletion?
    /// In the order of the inputs, nil where there are none.
    static func embeddings(_ answer: JSONValue) -> Embeddings?

    static var framing: StreamFraming { get }
    static func stream() -> any WireStream
}

/// Reads a streamed answer, one message after the other.
protocol WireStream: Sendable {
    /// What the message adds. An unknown one adds nothing; the model may be named each time.
    /// One that adds nothing but text changes nothing here either.
    mutating func receive(_ message: JSONValue) -> [ChatEvent]
    /// Whether the model has said why it stopped: a body that ends before that was cut.
    var hasFinished: Bool { get }
    /// Whether nothing can follow.
    var isComplete: Bool { get }
    /// Whether the model has begun output that gives no event, such as hidden reasoning.
    var hasHiddenOutput: Bool { get }
    /// The size of the encrypted reasoning that has arrived, in base64.
    var encryptedBytes: Int { get }
    /// The service tier, for a dialect that names it before the token counts.
    var tier: ServiceTier? { get }
    /// Whether the dialect reports a failure in two messages: one with the error and one with the token counts.
    var splitsFailures: Bool { get }
}

extension WireStream {
    var hasHiddenOutput: Bool { false }
    var encryptedBytes: Int { 0 }
    var tier: ServiceTier? { nil }
    var splitsFailures: Bool { false }
}

extension WireDialect {
    static func bearer(_ key: ProviderKey?) -> [HTTPHeader] {
        key.map { [HTTPHeader("Authorization", prefix: "Bearer ", secret: $0.secret)] } ?? []
    }
}
