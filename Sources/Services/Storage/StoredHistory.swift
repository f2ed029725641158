public import Postgres

/// What PostgreSQL remembers beside the tasks themselves, and adds up.
public struct StoredHistory: Sendable {
    public let tasks: TaskQueries
    public let events: EventQueries
    public let figures: FigureQueries
    public let notifications: NotificationQueries
    public let learning: LearningStore
    public let journal: JournalStore
    public let trends: TrendQueries
    public let usage: UsageStore

    public init(pool: PostgresPool, limits: StorageLimits = StorageLimits(), writer: DirectWriter? = nil) {
        tasks = TaskQueries(pool: pool, limits: limits)
        events = EventQueries(pool: pool, limits: limits)
        figures = FigureQueries(pool: pool, limits: limits)
        notifications = NotificationQueries(pool: pool, limits: limits, writer: writer)
        learning = LearningStore(pool: pool)
        journal = JournalStore(pool: pool, writer: writer)
        trends = TrendQueries(pool: pool, limits: limits)
        usage = UsageStore(pool: pool, writer: writer)
    }
}
