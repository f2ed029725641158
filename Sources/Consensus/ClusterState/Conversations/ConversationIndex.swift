/// The indexes over conversations and their turns.
struct ConversationIndex: Sendable {
    /// The incarnation of each conversation that is not deleted.
    private(set) var names = OrderedMap<BytesKey, UInt64>()
    private(set) var activity = OrderedSet<ConversationPosition>()
    /// By exact key and by customer. A deleted conversation stays until its rows are gone.
    private var searches = OrderedSet<SearchEntry>()
    private(set) var due = OrderedSet<Due<NumberKey>>()
    private(set) var turns = OrderedMap<TaskKey, ConversationRowKey>()
    private(set) var bytes: UInt64 = 0
    private(set) var ownerBytes = OrderedMap<BytesKey, UInt64>()
    private(set) var queuedTurns = 0
    /// These count towards the history budget.
    private(set) var unusedPackBytes: Int = 0
    private(set) var unusedPackBytesByUser: OrderedMap<UserKey, Int> = OrderedMap()
    var archive = ConversationArchiveIndex()
    /// Two placeholders have got the same incarnation, which only version 13 allows.
    var hasSharedIncarnation = false
    /// A byte count has underflowed because of that. The state is then discarded.
    private(set) var hasUnderflowed = false

    init() {}

    init(_ tables: Tables) {
        for (_, row) in tables.conversations.rows { conversationChanged(from: nil, to: row.record) }
        for (key, row) in tables.turns.rows { turnChanged(key, from: nil, to: row.record) }
        for (digest, row) in tables.conversationTombstones.rows {
            archive.tombstoneChanged(digest, from: nil, to: row.record)
        }
    }

    mutating func subtract(_ removed: UInt64, from bytes: UInt64) -> UInt64 {
        guard removed > bytes else { return bytes - removed }
        precondition(hasSharedIncarnation, "a conversation's byte count includes all of its rows")
        hasUnderflowed = true
        return 0
    }

    mutating func conversationChanged(from old: ConversationRecord?, to new: ConversationRecord?) {
        guard let record = new ?? old else { return }
        archive.conversationChanged(record.incarnation, from: old, to: new)
        due.reschedule(NumberKey(record.incarnation), from: old?.dueAt ?? 0, to: new?.dueAt ?? 0)
        if let old, !old.hasErasure {
            names.removeValue(forKey: old.name.indexKey(tenant: old.tenant))
            activity.remove(ConversationPosition(old))
        }
        if let new, !new.hasErasure {
            names.updateValue(new.incarnation, forKey: new.name.indexKey(tenant: new.tenant))
            activity.insert(ConversationPosition(new))
        }
        if old?.name.key != new?.name.key || old?.customer != new?.customer {
            for entry in old.map(SearchEntry.all) ?? [] { searches.remove(entry) }
            for entry in new.map(SearchEntry.all) ?? [] { searches.insert(entry) }
        }
        queuedTurns += new?.queuedTurns.count ?? 0
        queuedTurns -= old?.queuedTurns.count ?? 0
        let added: UInt64 = new?.footprint ?? 0
        let removed: UInt64 = old?.footprint ?? 0
        bytes = bytes + added - removed
        let owner = record.name.ownerKey(tenant: record.tenant)
        let owned = subtract(removed, from: (ownerBytes[owner] ?? 0) + added)
        if owned == 0 { ownerBytes.removeValue(forKey: owner) } else { ownerBytes.updateValue(owned, forKey: owner) }
    }

    func incarnations(matching search: ConversationSearch, tenant: String) -> [UInt64] {
        let start = SearchEntry(search, tenant: tenant, incarnation: 0)
        return searches.from(start).prefix { $0.term == start.term }.map(\.incarnation)
    }

    mutating func turnChanged(_ key: ConversationRowKey, from old: TurnRecord?, to new: TurnRecord?) {
        if new == nil, let task = old?.task { turns.removeValue(forKey: task) }
        if old == nil, let task = new?.task { turns.updateValue(key, forKey: task) }
        if let old { countPacks(of: old, by: -1) }
        if let new { countPacks(of: new, by: 1) }
    }

    private mutating func countPacks(of turn: TurnRecord, by sign: Int) {
        let bytes: Int = sign * turn.unusedPackBytes
        guard bytes != 0 else { return }
        unusedPackBytes += bytes
        unusedPackBytesByUser.add(bytes, to: UserKey(turn.packUser))
    }
}

/// What conversations can be found by without walking over all of them.
public enum ConversationSearch: Sendable {
    case key(String)
    case customer(String)
}

private struct SearchEntry: Comparable, Sendable {
    let term: BytesKey
    let incarnation: UInt64

    init(_ search: ConversationSearch, tenant: String, incarnation: UInt64) {
        switch search {
        case .key(let key): term = BytesKey([tenant.utf8, "k".utf8, key.utf8])
        case .customer(let label): term = BytesKey([tenant.utf8, "c".utf8, label.utf8])
        }
        self.incarnation = incarnation
    }

    static func all(of record: ConversationRecord) -> [SearchEntry] {
        let searches =
            [.key(record.name.key)] + (record.customer.isEmpty ? [] : [ConversationSearch.customer(record.customer)])
        return searches.map { SearchEntry($0, tenant: record.tenant, incarnation: record.incarnation) }
    }

    static func < (left: SearchEntry, right: SearchEntry) -> Bool {
        (left.term, left.incarnation) < (right.term, right.incarnation)
    }
}

/// A place in the list of conversations, which starts with the most recently active one.
public struct ConversationPosition: Comparable, Sendable {
    public let revision: UInt64
    public let incarnation: UInt64

    public init(_ record: ConversationRecord) {
        revision = record.revision
        incarnation = record.incarnation
    }

    public init(revision: UInt64, incarnation: UInt64) {
        self.revision = revision
        self.incarnation = incarnation
    }

    public init?(cursor: String) {
        let parts = cursor.split(separator: ".")
        guard parts.count == 2, let revision = UInt64(parts[0]), let incarnation = UInt64(parts[1]) else { return nil }
        self.revision = revision
        self.incarnation = incarnation
    }

    public var cursor: String { "\(revision).\(incarnation)" }

    public static func < (left: ConversationPosition, right: ConversationPosition) -> Bool {
        (left.revision, left.incarnation) > (right.revision, right.incarnation)
    }
}
