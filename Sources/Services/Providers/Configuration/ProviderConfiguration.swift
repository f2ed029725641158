public import Egress
public import FoundationEssentials

/// A provider that can be called. Valid by construction: only ``ProviderSettings/validated(_:limits:secret:)`` makes
/// one.
@dynamicMemberLookup
public struct ProviderConfiguration: Sendable, Hashable {
    public struct Fields: Sendable, Hashable {
        public let id: ProviderID
        public let tier: ProviderTier
        public internal(set) var dialect: Dialect
        /// As it was configured: without the dialect's path.
        public let baseURL: String
        var urls: ProviderURLs
        public let model: String
        /// The name that clients can use besides `model`. Deployments of one model have the same name.
        public let modelName: String
        /// This deployment's share of the model's traffic; nil if it keeps its place in the routing order.
        public let weight: Int?
        let access: ProviderAccess
        /// Nil where the provider makes no vectors of texts.
        public let embeddingModel: String?
        /// In the order of the configuration; none for a server that asks for none.
        public internal(set) var keys: [ProviderKey]
        /// The file of each key; empty if the keys come from the environment.
        let keyFiles: [String]
        public let price: ProviderPrice
        public let embeddingPrice: ProviderPrice
        public let deadlines: EgressDeadlines
        /// For an answer that comes as a whole, whose first byte waits for its last word.
        let wholeAnswerTime: Duration
        public let limits: ProviderRateLimits
        /// The longest conversation in tokens that the model reads, its answer included. Nil where it is not known.
        public let contextTokens: Int?
        /// The longest answer in tokens where a request does not say, nil for the model's own limit. Where it cuts a whole answer, the next
        /// provider is asked.
        public let maximumOutputTokens: Int?
        /// The start of the day (UTC) on which the vendor takes the model away, nil where it has not said.
        public let deprecatedAfter: Date?
        public internal(set) var quirks: ProviderQuirks
        public let trust: TLSTrust
        /// The same provider with each of its further models.
        public internal(set) var otherModels: [ProviderConfiguration] = []
    }

    /// Each call copies its configuration many times, so the fields are behind one reference.
    @usableFromInline final class Storage: Sendable, Hashable {
        @usableFromInline let fields: Fields

        init(_ fields: Fields) { self.fields = fields }

        @usableFromInline static func == (left: Storage, right: Storage) -> Bool { left.fields == right.fields }

        @usableFromInline func hash(into hasher: inout Hasher) { hasher.combine(fields.id) }
    }

    @usableFromInline var storage: Storage

    init(_ fields: Fields) { storage = Storage(fields) }

    @inlinable @inline(__always)
    public subscript<Value>(dynamicMember field: KeyPath<Fields, Value>) -> Value { storage.fields[keyPath: field] }

    mutating func update(_ change: (inout Fields) -> Void) {
        var fields = storage.fields
        change(&fields)
        storage = Storage(fields)
    }

    // Methods with these names hide the fields from the lookup above.
    public var model: String { storage.fields.model }
    public var price: ProviderPrice { storage.fields.price }

    public var platform: CloudPlatform? { self.access.platform }
    /// The names of the configured `headers`.
    public var headerNames: [String] { self.access.headers.map(\.name) }

    /// Whether an answer may be cut though the request sets no limit: Anthropic's dialect always wants one.
    var limitsAnswers: Bool { self.maximumOutputTokens != nil || self.dialect == .anthropicMessages }

    func price(of kind: ProviderGate.CallKind) -> ProviderPrice {
        kind == .embeddings ? self.embeddingPrice : self.price
    }

    /// What the outbound policy must know as an operator's endpoint (``EgressPolicy/operatorEndpoints``).
    public var endpoint: Endpoint { self.urls.chat.endpoint }
}

/// Where the calls of one provider go: parsed once, used for each.
struct ProviderURLs: Sendable, Hashable {
    let chat: EgressURL
    let chatStream: EgressURL
    /// Nil where there is no model for it.
    let embeddings: EgressURL?
    /// Set if a provider of Chat Completions also has the Responses API.
    var responses: EgressURL?
    var compaction: EgressURL?
    /// The endpoint for text completions, which the server may not have.
    var completions: EgressURL?
}

/// What a provider allows the whole cluster together, nil where there is no such limit.
public struct ProviderRateLimits: Sendable, Hashable {
    public var requestsPerMinute: Int?
    /// Input and output together.
    public var tokensPerMinute: Int?
    public var concurrentRequests: Int?

    public init(requestsPerMinute: Int? = nil, tokensPerMinute: Int? = nil, concurrentRequests: Int? = nil) {
        self.requestsPerMinute = requestsPerMinute
        self.tokensPerMinute = tokensPerMinute
        self.concurrentRequests = concurrentRequests
    }
}

/// Where in the order a provider stands, 1 first: 1 premium speed, 2, 3 enterprise, 4 fallbacks, 5 standard, 6 local.
public struct ProviderTier: Sendable, Hashable, Comparable, CustomStringConvertible {
    public static let range = 1...6

    public let number: Int

    /// Nil outside ``range``.
    public init?(_ number: Int) {
        guard ProviderTier.range.contains(number) else { return nil }
        self.number = number
    }

    public static func < (left: ProviderTier, right: ProviderTier) -> Bool { left.number < right.number }

    public var description: String { "\(number)" }
}
