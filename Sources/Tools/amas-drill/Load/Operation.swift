/// One request and what became of it; a line of `operations.ndjson`. Times are seconds since the drill began.
struct Operation: Codable, Sendable {
    enum Kind: String, Codable {
        /// A task that is executed.
        case submit
        /// Of a task that never runs; reads are strong.
        case create, cancel, read
        case chat
    }

    var kind: Kind
    /// Operations with the same key are about the same task.
    var key: Int
    /// When the schedule wanted it sent. Latency counts from here, so a late generator hides nothing.
    var due: Double
    var sent: Double
    var ended: Double
    /// Of the HTTP answer; nil if none came.
    var status: Int?
    /// Why it counts against availability; nil if it succeeded in time.
    var failure: String?
    var task: String?
    var taskStatus: String?
    /// The log index with which the answer came.
    var index: UInt64?
    /// False for what is a fault itself, and for the final reads: only the gates judge those.
    var isMeasured = true

    var isGood: Bool { failure == nil }
    var isWrite: Bool { kind != .read && kind != .chat }
    /// The cluster said yes, be it too late.
    var isAcknowledged: Bool { status.map((200..<300).contains) ?? false }
    var latency: Double { ended - due }
}
