import TextEncoding

/// The collections, queues and IDs that apply itself uses. They belong to the state machine version.
public enum DocumentName {
    /// The collection of events, by `SOURCE/EVENT_ID`.
    public static let event: String = "event"
    /// The collection of deliveries.
    public static let delivery: String = "delivery"
    /// Which of a delivery's tags is the ID of its task.
    static let deliveryTaskTag: Int = 2
    /// The position of the integration's ID among a delivery's tags.
    static let deliveryIntegrationTag: Int = 1
    /// The position of the tag that a callback is charged to, since it has no integration.
    static let deliveryUserTag: Int = 3
    /// The collection of receipts. The first tag of one, if it has any, stands for its integration or its user.
    static let receipt: String = "receipt"
    /// The collection of the comparisons of backtests. The tags of one are the IDs of its task and of its scorer, if any.
    static let comparison = "comparison"
    /// The collection of the scorers whose comparisons are gone, by task ID. The leader erases them.
    static let orphanedScorer = "orphaned_scorer"
    /// The collections of the running and of the finished erasures of customers.
    static let erasure = "erasure"
    static let erasureReport = "erasure_report"
    /// The most tasks with which an event is deleted. An event has at most half as many firings.
    public static let tasksPerEvent = 2_000
    /// The source of task events.
    public static let tasks: String = "tasks"
    /// The collection and the queue of tasks with `run_at`, by task ID.
    public static let start: String = "start"
    /// The queue of enabled schedules.
    public static let schedules = "schedules"
    /// The collection of the document `pause`.
    public static let status: String = "status"
    /// While this document exists, nothing is sent or fired.
    public static let pause: String = "pause"
    /// The tag of a pause that a restore or a quorum recovery caused.
    public static let restored: String = "restored"
    /// The collection of the nodes' reports of their writes to PostgreSQL. They are not part of the automation.
    public static let writeReport: String = "write_report"

    static let queuedEventKinds: [EventKind] = [.taskCompleted, .taskFailed, .taskCancelled, .approvalRequired]

    /// The queue of a source's unprocessed events.
    public static func events(from source: String) -> String { "events/\(source)" }

    /// The queue that lists the enabled rules on a kind of task event.
    public static func rules(on kind: EventKind) -> String { "rules/\(kind.rawValue)" }

    static func taskEventID(_ revision: Revision, _ ordinal: UInt32) -> String {
        var bytes: [UInt8] = []
        bytes.appendBigEndian(revision.rawValue)
        bytes.appendBigEndian(ordinal)
        return "\(tasks)/evt_\(Hexadecimal.text(bytes))"
    }

    /// An event's ID starts with `tasks` or with the ID of its integration.
    public static func source(ofEvent id: String) -> String {
        String(decoding: id.utf8.prefix { $0 != UInt8(ascii: "/") }, as: UTF8.self)
    }
}
