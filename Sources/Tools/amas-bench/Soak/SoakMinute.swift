import Egress

/// How a cluster stands after another minute of a soak.
struct SoakMinute: Encodable {
    let minute: Int
    /// That have ended.
    let tasks: Int
    /// By the name of the node.
    let residentMegabytes: [String: Int]
    /// Of the processes in which the node's tools run.
    let toolsMegabytes: [String: Int]
    /// Of each table of the replicated state, which is the same on every node.
    let rows: [String: Int]
    /// Of the first node.
    let logEntries: Int

    private enum CodingKeys: String, CodingKey {
        case minute, tasks, rows
        case residentMegabytes = "resident_megabytes"
        case toolsMegabytes = "tools_megabytes"
        case logEntries = "log_entries"
    }

    private static let rowsName = #"amas_state_rows{table=""#

    init(_ minute: Int, tasks: Int, of cluster: BenchedCluster) async throws {
        self.minute = minute
        self.tasks = tasks
        var (resident, tools) = ([String: Int](), [String: Int]())
        for node in cluster.names {
            resident[node] = Int(try cluster.residentBytes(of: node) / 1e6)
            tools[node] = Int(try await cluster.toolBytes(of: node) / 1e6)
        }
        residentMegabytes = resident
        toolsMegabytes = tools
        let metrics = try await cluster.metrics(of: cluster.nodes[0])
        var rows: [String: Int] = [:]
        for (name, value) in metrics where name.hasPrefix(Self.rowsName) {
            rows[String(name.dropFirst(Self.rowsName.count).prefix { $0 != "\"" })] = Int(value)
        }
        self.rows = rows
        logEntries = Int(metrics["amas_raft_log_entries"] ?? 0)
    }
}

extension BenchedCluster {
    /// What a node says of itself, by the names of the series with their labels.
    fileprivate func metrics(of node: EgressURL) async throws -> [String: Double] {
        let reply = try await request(.get, node, "/metrics")
        guard reply.status == 200 else {
            throw BenchmarkFailure(description: "/metrics returned \(reply.status)")
        }
        var values: [String: Double] = [:]
        for line in String(decoding: reply.body, as: UTF8.self).split(separator: "\n") where !line.hasPrefix("#") {
            guard let space = line.lastIndex(of: " ") else { continue }
            values[String(line[..<space])] = Double(line[line.index(after: space)...])
        }
        return values
    }
}
