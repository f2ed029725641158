/// The limits of conversations. Like `Limits`, they belong to the state machine version.
public enum ConversationLimits {
    public static let keyBytes = 256
    public static let messageBytes: UInt64 = 768 << 10
    public static let contextBytes = 64 << 10
    public static let stateBytes: UInt64 = 64 << 10
    /// The state and the history items of one turn together.
    public static let changeBytes: UInt64 = 768 << 10
    public static let itemsPerChange = 4_096
    /// The turns of one conversation that are running or queued.
    public static let openTurns = 1_000
    /// How many of the preceding turns that did not commit are given to a turn.
    public static let unfinishedTurns = 16
    /// Checkpoints with this prefix record tool calls for the next turn, so an unfinished turn keeps them first.
    static let notePrefix = "(attachment) memory "
    public static let idleSeconds: UInt32 = 10 * 366 * 24 * 60 * 60
    static let recentMessages = 64
    static let checkpointsPerTurn = 256
    static let checkpointBytesPerTurn: UInt64 = 1 << 20
    /// What a row costs in memory besides its encoding.
    static let conversationOverheadBytes: UInt64 = 1_024
    static let rowOverheadBytes: UInt64 = 128
    /// The budget of all conversations is `admission_limit_bytes` divided by this.
    static let admissionDivisor: UInt64 = 4
    static let erasureRetryMilliseconds: UInt64 = 5_000
    /// The turns that a conversation accepts while it waits for its load, including those that end meanwhile.
    static let turnsBeforeLoad: UInt32 = 2_000
    public static let loadedItems = 256
    /// The rows that an active conversation keeps in the state, normally and under memory pressure.
    static let residentBytes: UInt64 = 1 << 20
    static let residentBytesUnderPressure: UInt64 = 64 << 10
    static let pinMilliseconds: UInt64 = 10_000
    /// The limit applies to evicted, lost and deleted conversations separately.
    static let tombstones = 50_000
    public static let historyGaps = 32
    public static let conversationsPerBatch = 256
    /// One conversation adds at most this much to a batch, and a batch ends with the one that reaches it.
    static let batchRows: UInt64 = 4_096
    static let batchBytes: UInt64 = 2 << 20
    public static let erasedTasksPerCommand = 256
}
