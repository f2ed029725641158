import Cache
import Egress
import JSON
import Logging
import Telemetry

/// Responses to identical requests of one account, for callers that opt in.
struct ResponseCache: Sendable {
    /// The place of one request's response.
    struct Slot: Sendable {
        /// Nil if the cache is switched off.
        fileprivate let store: TieredCache?
        fileprivate let key: String
        /// The greatest age that the caller accepts, and how long its own response is kept.
        fileprivate let lifetime: Duration

        /// Age is measured by the wall clock, because another node may have stored the response.
        func read(at now: WallTime) async -> CachedResponse? {
            guard let bytes = await store?.get(.response, key: key), let response = CachedResponse(bytes) else {
                return nil
            }
            let age =
                Duration.microseconds(now.microsecondsSince1970) - .microseconds(response.created.microsecondsSince1970)
            return age <= lifetime ? response : nil
        }

        func write(_ response: CachedResponse) {
            guard let store, let bytes = response.encoded() else { return }
            store.put(bytes, .response, key: key, lifetime: lifetime)
        }
    }

    private let store: TieredCache
    private let scope: @Sendable () -> String
    private var isEnabled: Bool = false

    init(_ store: TieredCache, capacityBytes: Int, scope: @escaping @Sendable () -> String) {
        self.store = store
        self.scope = scope
        resize(to: capacityBytes)
    }

    /// A cache in memory only.
    init(capacityBytes: Int, logger: Logger) {
        let store = TieredCache(TieredCache.Settings(), redis: nil, registry: MetricsRegistry(), logger: logger)
        self.init(store, capacityBytes: capacityBytes) { "" }
    }

    /// Sets the memory budget. 0 switches the cache off, in Redis too.
    mutating func resize(to capacityBytes: Int) {
        isEnabled = capacityBytes > 0
        store.reserveMemory(bytes: capacityBytes, for: .response)
    }

    func slot(
        for request: ChatRequest, _ options: RoutingOptions, providers: [ProviderConfiguration], lifetime: Duration
    ) -> Slot {
        guard isEnabled else { return Slot(store: nil, key: "", lifetime: lifetime) }
        // Entries outlive a restart, so a provider that now has another model or address must not find them.
        let models = providers.filter { options.providers?.contains($0.id) ?? true }.sorted { $0.id < $1.id }
        let account = options.account
        let key: JSONValue = [
            .string(scope()), .string(account.tenant), .string(account.principal), .text(account.keyID),
            .array((options.providers ?? []).map { .string($0.text) }), .bool(options.keepsOrder),
            .text(options.strategy?.rawValue),
            .array(models.map { [.string($0.id.text), .string($0.model), .string($0.endpoint.description)] }),
            request.cacheIdentity,
        ]
        return Slot(store: store, key: String(decoding: key.written(), as: UTF8.self), lifetime: lifetime)
    }
}

extension ChatRequest {
    /// Every field, in a form that is equal on all nodes. Schemas keep their member order, which affects the response.
    var cacheIdentity: JSONValue {
        let choice: JSONValue =
            switch toolChoice {
            case .automatic: "automatic"
            case .none: "none"
            case .required: "required"
            case .function(let name): [.string(name)]
            }
        let shape: JSONValue =
            switch format {
            case .text: "text"
            case .json: "json"
            case .jsonSchema(let name, let schema, let isStrict): [.string(name), schema, .bool(isStrict)]
            }
        let functions: [JSONValue] = tools.map {
            [.string($0.name), .string($0.description), $0.parameters, .text($0.isStrict?.description)]
        }
        let numbers: [String?] = [
            maximumOutputTokens?.description, temperature?.description, topP?.description, seed?.description,
            answerTokens?.description,
        ]
        let parameters: [JSONValue] = extras?.members.map { [.string($0.name), $0.value] } ?? []
        // A provider may get a note in place of a client's own PDF, but never in place of a stored one.
        let files: [JSONValue] =
            storedFileTypes.isEmpty && !omitsOlderFiles
            ? [] : [.array(storedFileTypes.sorted().map(JSONValue.string)), .bool(omitsOlderFiles)]
        let fields: [JSONValue] = [
            .array(messages.map(\.cacheIdentity)), .array(functions), choice, shape,
            .array(numbers.map(JSONValue.text)),
            .array(stop.map(JSONValue.string)), .bool(toolsAreOptional), .text(extras?.dialect.rawValue),
            .array(parameters), .text(reasoningEffort), .text(placeholderOwner), original?.cacheIdentity ?? .null,
        ]
        return .array(fields + files)
    }
}

extension OriginalRequest {
    fileprivate var cacheIdentity: JSONValue {
        let endpoint = operation == .chat ? dialect.rawValue : operation.rawValue
        return [.string(endpoint), JSONValue(body), .array(headers.map { [.string($0.name), .string($0.value)] })]
    }
}

extension ChatMessage {
    fileprivate var cacheIdentity: JSONValue {
        let content: [JSONValue] = parts.map { part in
            switch part {
            case .text(let text): .string(text)
            case .file(let file): ["file", .string(file.kind), .text(file.pdf)]
            case .image(let image): [.string(image.url), .text(image.detail)]
            }
        }
        let calls: [JSONValue] = toolCalls.map { [.string($0.id), .string($0.name), .string($0.arguments)] }
        return [.string(role.rawValue), .array(content), .array(calls), .text(toolCallID), .text(reasoning)]
    }
}

extension JSONValue {
    fileprivate static func text(_ text: String?) -> JSONValue { text.map(JSONValue.string) ?? .null }
}
