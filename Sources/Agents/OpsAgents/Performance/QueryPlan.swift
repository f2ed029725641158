/// What `EXPLAIN` of PostgreSQL says about one query, in whichever format.
struct QueryPlan: Sendable {
    struct Node: Sendable {
        /// `Seq Scan`, `Hash Left Join`
        var kind: String
        /// The table, index or function.
        var relation: String?
        /// In the file, from 1.
        var line: Int
        /// In `nodes`; nil for the root.
        fileprivate(set) var parent: Int?
        fileprivate(set) var children: [Int] = []
        /// Each time the node ran.
        var estimatedRows = 0.0
        /// The mean of all the times that the node ran; nil where it was not run.
        var actualRows: Double?
        /// How often it ran, in all processes together.
        var loops = 1.0
        /// Until its last row, the nodes below included, the mean of all times.
        var millisecondsPerLoop = 0.0
        /// Rows that a filter threw away each time.
        var discardedRows = 0.0
        var filter: String?
        /// Parts into which a hash was split for want of memory.
        var batches = 1.0
        /// Written to temporary files.
        var diskKilobytes = 0.0
        var sortsOnDisk = false
        /// Processes that were started for the nodes below.
        var workers = 0.0
        /// Processes that share the work of this node.
        fileprivate(set) var processes = 1.0
        /// A node above may have stopped this one before its last row.
        fileprivate(set) var mayBeStopped = false

        init(kind: String, line: Int) {
            self.kind = kind
            self.line = line
        }

        var text: String { relation.map { "\(kind) on \($0)" } ?? kind }
        var allRows: Double { (actualRows ?? 0) * loops }
    }

    /// Parents stand before their children.
    private(set) var nodes: [Node] = []
    var isAnalyzed: Bool { nodes.contains { $0.actualRows != nil } }

    /// Returns where the node stands in `nodes`.
    /// - Parameter parent: with all its own details, but for its children.
    @discardableResult
    mutating func add(_ node: Node, below parent: Int?) -> Int {
        var node = node
        if let parent {
            let above = nodes[parent]
            node.parent = parent
            node.processes = above.kind.hasPrefix("Gather") ? above.workers + 1 : above.processes
            node.mayBeStopped = above.mayBeStopped || above.stopsEarly
            nodes[parent].children.append(nodes.count)
        }
        nodes.append(node)
        return nodes.count - 1
    }

    mutating func change(_ node: Int, _ body: (inout Node) -> Void) { body(&nodes[node]) }

    /// In milliseconds, the nodes below included.
    func time(_ node: Int) -> Double {
        // What processes took together passed in a fraction of that time.
        nodes[node].millisecondsPerLoop * max(1, nodes[node].loops / nodes[node].processes)
    }

    /// In milliseconds, without the nodes below.
    func ownTimes() -> [Double] {
        nodes.indices.map { node in max(0, nodes[node].children.reduce(time(node)) { $0 - time($1) }) }
    }
}

extension QueryPlan.Node {
    /// Does not ask for the last row of what stands below.
    fileprivate var stopsEarly: Bool {
        kind == "Limit" || kind.hasSuffix("Join") && ["Merge", "Semi", "Anti"].contains { kind.contains($0) }
    }
}
