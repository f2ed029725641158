public import JSON
public import Telemetry

/// One row of a task's journal (`docs/journal.md`).
public struct JournalEntry: Sendable, Equatable {
    public enum Kind: String, Sendable, CaseIterable {
        case attempt, checkpoint, approval, log, resume, gap
        case wait, child, message
        case modelCall = "model_call"
        case toolCall = "tool_call"
        case stream, move
        /// Content that did not go through the Raft log, for the entry at the same time whose ID it extends.
        case supplement
        /// A message or a tool that model calls name.
        case promptMessage = "prompt_message"

        /// The kinds that are entries of their own.
        public static let listed: [Kind] = allCases.filter { $0 != .supplement && $0 != .promptMessage }
    }

    /// Identifies an entry within its task, and orders the journal.
    public struct Position: Sendable, Hashable, Comparable {
        public let startedAt: WallTime
        /// ASCII.
        public let id: String

        public init(_ startedAt: WallTime, id: String) {
            self.startedAt = startedAt
            self.id = id
        }

        public init(message id: String) { self.init(WallTime(microsecondsSince1970: 0), id: id) }

        /// The start of a tool's ID, which distinguishes it from a message.
        public static let toolPrefix = "tool."

        public var supplement: Position { Position(startedAt, id: id + "+") }

        public static func < (left: Position, right: Position) -> Bool {
            guard left.startedAt == right.startedAt else { return left.startedAt < right.startedAt }
            return left.id.utf8.lexicographicallyPrecedes(right.id.utf8)
        }
    }

    /// The fields that every kind has.
    public struct Summary: Sendable {
        public var attempt: UInt32?
        public var name: String?
        public var status: String?

        public init(attempt: UInt32? = nil, name: String? = nil, status: String? = nil) {
            self.attempt = attempt
            self.name = name
            self.status = status
        }
    }

    /// What an entry needs besides its two objects.
    private static let overheadBytes = 256

    public let kind: Kind
    public let position: Position
    public var endedAt: WallTime?
    /// The step's place in the plan.
    public var step: UInt32?
    /// A JSON object, for those who may read the task.
    public var fields: [UInt8]
    /// A JSON object, for those who may control or approve the task. It has passed the privacy policy.
    public var content: [UInt8]?

    /// - Parameter more: writes the fields of this kind.
    public init(
        _ kind: Kind, at position: Position, until endedAt: WallTime?, step: UInt32?, _ summary: Summary,
        more: (inout JSONWriter) -> Void = { _ in }
    ) {
        let fields = JSONWriter.document(capacity: 128) { json in
            json.object { json in
                json.field("attempt", summary.attempt)
                json.field("name", summary.name)
                json.field("status", summary.status)
                more(&json)
            }
        }
        self.init(kind, at: position, fields: fields)
        self.endedAt = endedAt
        self.step = step
    }

    /// An entry that is not listed by itself.
    public init(_ kind: Kind, at position: Position, content body: (inout JSONWriter) -> Void) {
        self.init(kind, at: position, fields: Array("{}".utf8))
        setContent(body)
    }

    init(_ kind: Kind, at position: Position, fields: [UInt8]) {
        self.kind = kind
        self.position = position
        self.fields = fields
    }

    /// Says that entries are missing.
    public static func gap(at position: Position, count: Int, reason: String) -> JournalEntry {
        JournalEntry(.gap, at: position, until: position.startedAt, step: nil, Summary()) { json in
            json.field("count", count)
            json.field("reason", reason)
        }
    }

    /// Adds members to the content.
    mutating func addContent(_ body: (inout JSONWriter) -> Void) {
        let earlier = content?.dropFirst().dropLast() ?? []
        setContent(body)
        if !earlier.isEmpty { content?.insert(contentsOf: earlier + [UInt8(ascii: ",")], at: 1) }
    }

    public mutating func setContent(_ body: (inout JSONWriter) -> Void) {
        content = JSONWriter.document(capacity: 128) { $0.object(body) }
    }

    /// The size by which buffers, batches and pages count it.
    public var bytes: Int { fields.count + (content?.count ?? 0) + Self.overheadBytes }
}

/// Which entries of a journal to read.
public struct JournalQuery: Sendable {
    /// A page ends with the entry that takes it past this.
    public static let pageBytes = 4 << 20

    public var kinds = JournalEntry.Kind.listed
    public var after: JournalEntry.Position?
    /// Entries that ended before are left out.
    public var since: WallTime?
    public var limit: Int

    public init(limit: Int) { self.limit = limit }

    public func includes(_ kind: JournalEntry.Kind, at position: JournalEntry.Position, until end: WallTime?) -> Bool {
        if let after, position <= after { return false }
        if let since, let end, end < since { return false }
        return kinds.contains(kind)
    }
}
