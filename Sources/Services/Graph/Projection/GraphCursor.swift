import Bolt
import Storage

/// Identifies a state of the tasks in PostgreSQL. Later states compare greater.
struct Position: Comparable {
    /// The task projection's watermark.
    var revision: Int64
    /// The last row of `task_deletions`.
    var deletion: Int64
    /// Tasks above the watermark, which stays below a log entry until all of the entry's tasks are written.
    var tasksAhead: Int64

    static func < (left: Position, right: Position) -> Bool {
        (left.revision, left.deletion, left.tasksAhead) < (right.revision, right.deletion, right.tasksAhead)
    }
}

/// What PostgreSQL has, and what it has given to the graph.
struct SourceState {
    var position: Position
    var deletionsPrunedThrough: Int64
    /// Nil: a rebuild is due.
    var build: Int64?
    var batch: Int64
}

/// How far the graph has come. It is a node of the graph, and changes in the same transaction as the data.
struct GraphCursor: Equatable {
    var cluster: ClusterIdentity
    /// Random, and new for each rebuild.
    var build: Int64
    var batch: Int64 = 0
    /// The nodes of the previous build are still being deleted.
    var isClearing = true
    /// The `revision` and `id` of the last row that was read from `tasks`.
    var revision: Int64 = 0
    var row: Int64 = 0
    var deletion: Int64
    /// Set while rows above this position's watermark are being read, because changes can still appear among them.
    var target: Position?
    /// The graph has every change up to here. Nil until the build has reached the end of the table.
    var complete: Position?

    /// Moves past a batch.
    mutating func advance(past changes: Changes) {
        let goal = target ?? changes.position
        batch = changes.batch
        deletion = changes.lastDeletion ?? deletion
        (revision, row) = changes.lastRow ?? (revision, row)
        target = revision > goal.revision ? goal : nil
        if changes.isLast { (complete, target, revision, row) = (goal, nil, goal.revision, .max) }
    }

    /// False if PostgreSQL has lost what the graph has, or has pruned deletions that the graph lacks.
    /// - Parameter source: read after the cursor.
    func continues(_ source: SourceState, of cluster: ClusterIdentity) -> Bool {
        self.cluster == cluster && build == source.build && batch <= source.batch
            && deletion >= source.deletionsPrunedThrough
    }

    func includes(_ position: Position) -> Bool { complete.map { $0 >= position } ?? false }
}

extension GraphCursor {
    private static let node = "(c:AmasCursor {amas_key: 'cursor'})"
    private static let fields = "c.cluster_id, c.generation, c.build, c.batch, c.progress, c.target, c.complete"

    static func read(from client: BoltClient, timeout: Duration) async throws -> GraphCursor? {
        try decode(await client.run(BoltStatement("MATCH \(node) RETURN \(fields)"), timeout: timeout))
    }

    /// Takes the cursor's write lock, which serializes writers, and checks that none has come between.
    static func lock(expecting expected: GraphCursor?, in transaction: BoltTransaction) async throws {
        let lock = BoltStatement("MERGE \(node) SET c.locks = coalesce(c.locks, 0) + 1 RETURN \(fields)")
        guard try decode(await transaction.run(lock)) == expected else { throw GraphFault.concurrentWriter }
    }

    func write(in transaction: BoltTransaction) async throws {
        func list(_ position: Position?) -> BoltValue {
            position.map { .list([$0.revision, $0.deletion, $0.tasksAhead].map(BoltValue.integer)) } ?? .null
        }
        let properties: BoltValue = [
            "cluster_id": .string(cluster.clusterID), "generation": BoltValue(Int(cluster.generation)),
            "build": .integer(build), "batch": .integer(batch),
            "progress": .list([isClearing ? 1 : 0, revision, row, deletion].map(BoltValue.integer)),
            "target": list(target), "complete": list(complete),
        ]
        try await transaction.run(BoltStatement("MATCH \(Self.node) SET c += $properties", ["properties": properties]))
    }

    private static func decode(_ records: [BoltRecord]) throws -> GraphCursor? {
        guard var row = records.first.map(Row.init), let clusterID = try row.optionalText() else { return nil }
        func position(_ numbers: [Int64]) -> Position? {
            numbers.count == 3 ? Position(revision: numbers[0], deletion: numbers[1], tasksAhead: numbers[2]) : nil
        }
        let cluster = ClusterIdentity(clusterID: clusterID, generation: UInt16(clamping: try row.integer()))
        let (build, batch, progress) = (try row.integer(), try row.integer(), try row.integers())
        guard progress.count == 4 else { throw GraphFault.unexpectedResult }
        return GraphCursor(
            cluster: cluster, build: build, batch: batch, isClearing: progress[0] == 1, revision: progress[1],
            row: progress[2], deletion: progress[3], target: position(try row.integers()),
            complete: position(try row.integers()))
    }
}
