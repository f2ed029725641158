/// Every bound of this room.
///
/// | Limit | Unit | What happens beyond |
/// |---|---|---|
/// | `batchTasks`, `batchStatements`, `batchBytes` | count, bytes | `write` takes fewer tasks, at least one |
/// | `batchRecords`, `batchEvents`, `batchHistoryBytes` | count, bytes | a `HistoryBatch` has fewer |
/// | `unfinishedRows` | rows | `endStranded` reads on |
/// | `pipelineBytes` | bytes | one task goes in several round trips of its transaction |
/// | `writeDeadline`, `readDeadline`, `figuresDeadline` | time | `StorageError.unavailable` |
/// | `pageTasks`, `offset` | tasks | `StorageError.invalidQuery` |
/// | `pageBytes` | bytes | the page ends early, at least one task; `next` goes on |
/// | `mergedTasks` | tasks | `StorageError.tooFarBehind` |
/// | `pageRecords`, `pageEvents` | records, events | `StorageError.invalidQuery` |
public struct StorageLimits: Sendable, Equatable {
    /// Tasks of one projection transaction.
    public var batchTasks = 400
    /// Statements of one projection transaction, if each task and each execution needs its own. PostgreSQL's pool
    /// takes 1,000 in a round trip, of which two lock and advance the projection and three write the history.
    public var batchStatements = 995
    /// Values of one projection transaction, in bytes.
    public var batchBytes = 4 << 20
    /// Records of the audit chain in one projection transaction.
    public var batchRecords = 2_000
    /// Events of one projection transaction: those of the last entry may be more.
    public var batchEvents = 4_000
    /// Lines of such records, and data of such events, in bytes each.
    public var batchHistoryBytes = 2 << 20
    /// Values of one round trip, in bytes: half of what PostgreSQL's pool takes, since it counts the SQL text too.
    public var pipelineBytes = 8 << 20
    /// Rows of unfinished tasks that are compared with the state at once. Each page costs PostgreSQL all of them.
    public var unfinishedRows = 50_000
    /// How long a projection transaction may take.
    public var writeDeadline = Duration.seconds(30)
    /// How long a read may take, its wait for a connection included.
    public var readDeadline = Duration.seconds(5)
    /// How long it may take to add up what months have brought.
    public var figuresDeadline = Duration.seconds(20)
    /// The rows of sums that one query of trends reads. Beyond them, it leaves out the oldest.
    public var trendCells = 200_000
    /// Tasks of one page of a list, as the HTTP contract has it.
    public var pageTasks = 1_000
    /// Records of the audit chain in one answer, of which each may have 14 KB.
    public var pageRecords = 1_000
    /// Events of a task in one answer.
    public var pageEvents = 1_000
    /// How far into a list an offset may reach: PostgreSQL walks over everything before it. A cursor has no such bound.
    public var offset = 1_000_000
    /// JSON of one page of a list, in bytes; the pool takes 64 MiB of results.
    public var pageBytes = 16 << 20
    /// Tasks of a tenant that PostgreSQL has not taken and that a list is still merged with: each is looked at, and its id
    /// is sent to PostgreSQL. 50,000 are 50 s of 1,000 tasks a second, and about 3 MB.
    public var mergedTasks = 50_000

    /// Up to this many matches of a search are sorted. With more, the list is walked from its newest task.
    public var sortedTasks: UInt64 = 5_000
    /// Statistics of up to this many runs have exact percentiles. With more, they come from histograms.
    public var exactRuns: UInt64 = 2_000

    /// The documented defaults.
    public init() {}
}

/// Bounds that are part of what is stored, so that every node has the same ones.
enum SearchLimits {
    /// Words that one search may have.
    static let words = 32
    /// Bytes of a word that count; a tsvector's lexeme may have 2,046.
    static let wordBytes = 128
}
