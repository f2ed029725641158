/// Like `Limits`, these belong to the state machine version.
enum FoldLimits {
    static let defaultHistoryBytes: UInt64 = 24 << 30
    static let greatestHistoryBytes: UInt64 = 1 << 44
    /// A smaller history of an idle task is not worth the additional commit at its wake.
    static let idleHistoryBytes: UInt64 = 2 << 10
    /// Any other task is folded when it has grown by this much.
    static let growthBytes: UInt64 = 64 << 10
    /// About the memory of a row besides its value.
    static let rowBytes: UInt64 = 256
    /// A value up to this size stays in its row, because a reference would save little.
    static let inlineValueBytes = 256
    /// A pack or a page ends before the item that would take it past this.
    static let packBytes = 256 << 10
    /// Every payload takes memory in several indexes, so those below this size are merged.
    static let smallPayloadBytes: UInt64 = 128 << 10
    /// A task may keep this many of them, so that most folds send no bytes through the log.
    static let smallPayloadsPerTask = 3
    /// Consecutive chunks of a stream are joined up to this size.
    static let chunkBytes = 16 << 10
    /// The payloads or pages of one command. A larger row stays in memory.
    static let commandBytes = 768 << 10
    static let itemsPerCommand = 64
    /// A command folds no further task once it has gone through this much history.
    static let workBytesPerCommand: UInt64 = 1 << 20
}
