/// The bounds of the projection and of the queries that callers cannot set.
public struct GraphLimits: Sendable {
    /// Tasks, and deletions, per Neo4j transaction.
    public var batchTasks = 500
    public var writeTimeout = Duration.seconds(30)
    /// How often the leader looks for changes in PostgreSQL.
    public var pollInterval = Duration.milliseconds(100)
    /// How often every node checks the graph, and retries after a failure.
    public var probeInterval = Duration.seconds(2)
    public var probeTimeout = Duration.seconds(5)
    /// The time that Neo4j gets for a query, before PostgreSQL is used.
    public var neo4jTimeout = Duration.seconds(1)
    /// The part of it that a query waits for the graph to catch up.
    public var catchUpTimeout = Duration.milliseconds(250)
    /// How long queries skip Neo4j after one has failed there.
    public var cooldown = Duration.seconds(5)
    /// Further queries go to PostgreSQL. It leaves one of the client's connections to the projection.
    public var concurrentNeo4jQueries = 3
    public var postgresTimeout = Duration.seconds(5)
    /// Dependencies that one step of a traversal reads.
    public var edgesPerStep = 10_000

    public init() {}
}
