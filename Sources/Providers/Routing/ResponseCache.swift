import JSON

/// Answers to the very same question, for those who ask for them. Bounded: when the younger half is full, the older one goes.
struct ResponseCache: Sendable {
    struct Key: Sendable, Hashable {
        /// Answers are not shared between those who may see different things.
        var account: SpendingAccount
        var request: ChatRequest
        var providers: [ProviderID]
        /// The request's schemas as they are sent. Their order of members changes the response, but not equality.
        private var schemas: [[UInt8]]

        init(account: SpendingAccount, request: ChatRequest, providers: [ProviderID]) {
            (self.account, self.request, self.providers) = (account, request, providers)
            schemas = request.tools.map { $0.parameters.written() }
            if case .jsonSchema(_, let schema, _) = request.format { schemas.append(schema.written()) }
        }
    }

    struct Entry: Sendable {
        var completion: ChatCompletion
        var provider: ProviderID
        var changes = RequestChanges()
        var made: ContinuousClock.Instant
        /// How long it is kept, as whoever brought it wished.
        var end: ContinuousClock.Instant
    }

    private let capacityBytes: Int
    private var young: [Key: Entry] = [:]
    private var old: [Key: Entry] = [:]
    private var youngBytes = 0

    init(capacityBytes: Int) { self.capacityBytes = capacityBytes }

    mutating func answer(to key: Key, notOlderThan age: Duration, at now: ContinuousClock.Instant) -> Entry? {
        guard let entry = young[key] ?? old[key], entry.end > now, now - entry.made <= age else { return nil }
        if young[key] == nil { insert(entry, for: key) }
        return entry
    }

    mutating func insert(_ entry: Entry, for key: Key) {
        let bytes = Self.bytes(of: key, entry)
        guard bytes <= capacityBytes / 2 else { return }
        if youngBytes + bytes > capacityBytes / 2 {
            old = young
            young = [:]
            youngBytes = 0
        }
        if young.updateValue(entry, forKey: key) == nil { youngBytes += bytes }
    }

    private static func bytes(of key: Key, _ entry: Entry) -> Int {
        key.request.images.reduce(key.request.promptBytes) { $0 + $1.url.utf8.count } + key.request.schemaBytes
            * treeFactor + entry.completion.text.utf8.count
            + (entry.completion.reasoning?.utf8.count ?? 0)
            + entry.completion.toolCalls.reduce(0) { $0 + $1.arguments.utf8.count } + overheadBytes
    }

    private static let overheadBytes = 512
    /// A schema in memory is a tree, that much larger than its text.
    private static let treeFactor = 16
}
