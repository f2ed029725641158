import AnalysisKit
import JSON

/// One view of `amas top`, made of what the nodes said now and one interval before.
struct ClusterOverview {
    struct Reading: Sendable {
        /// `GET /api/v1/cluster`
        var cluster: JSONValue
        var metrics: Scrape
        var time: ContinuousClock.Instant

        /// Those that count for availability, since the node's start.
        fileprivate var requests: (all: Double, failed: Double) {
            let counts = metrics.sums(
                "http_server_request_duration_seconds_count", by: "http_response_status_code",
                except: ("amas_request_class", "probe"))
            return (counts.values.reduce(0, +), counts.filter { $0.key.hasPrefix("5") }.values.reduce(0, +))
        }

        /// Whose metrics they are: behind a balancer, another node may have told of the cluster.
        var node: String? { metrics.sums("amas_node_info", by: "name").keys.first }
        fileprivate var start: Double? { metrics.sum("process_start_time_seconds") }
    }

    let now: [Reading]
    let before: [Reading]
    /// The share of requests that may fail at 99.9 %.
    private static let errorBudget = 0.001

    var text: String {
        // A node that is cut off sees no quorum where another does.
        guard let best = now.first(where: { $0.cluster["has_quorum"] == true }) ?? now.first else {
            return "no node is reachable"
        }
        let head = [
            "NODE", "ROLE", "STATUS", "LAG", "COMMIT P99 MS", "REQ/S", "5XX/S", "TASKS/S", "RUNNING", "SOCKETS",
            "RSS MB",
        ]
        let summary = [["tasks", tasks(best.cluster)], ["breakers", breakers(best.metrics)], ["budget", budget]]
        let members = (best.cluster["members"]?.arrayValue ?? []).map(row)
        return [standing(best.cluster), Terminal.table([head] + members), Terminal.table(summary)].joined(
            separator: "\n\n")
    }

    private func standing(_ cluster: JSONValue) -> String {
        let margin = "failure tolerance \(TaskPrinting.plain(cluster["failure_tolerance"]))"
        return [
            TaskPrinting.plain(cluster["cluster_id"]), "leader \(cluster["leader"]?.stringValue ?? "none")",
            "term \(TaskPrinting.plain(cluster["term"]))", cluster["has_quorum"] == true ? margin : "NO QUORUM",
        ].joined(separator: "  ")
    }

    private func row(_ member: JSONValue) -> [String] {
        let known = [member["name"], member["leader"] == true ? "leader" : member["role"], member["status"]]
        let cells = known.map(TaskPrinting.plain) + [Terminal.figure(member["lag_entries"]?.numberValue)]
        guard let new = now.first(where: { $0.node == member["name"]?.stringValue }) else { return cells }
        // Counters begin anew with the process.
        let old = before.first { $0.node == member["name"]?.stringValue && $0.start == new.start }
        func rate(_ count: (Reading) -> Double) -> Double? {
            old.map { (count(new) - count($0)) / ((new.time - $0.time) / .seconds(1)) }
        }
        let figures: [Double?] = [
            old.flatMap { Self.commitMilliseconds(from: $0.metrics, to: new.metrics) }, rate(\.requests.all),
            rate(\.requests.failed), rate { $0.metrics.sum("amas_task_executions_total") ?? 0 },
            new.metrics.sum("amas_tasks_running"), new.metrics.sum("amas_websocket_connections_active"),
            new.metrics.sum("process_resident_memory_bytes").map { ($0 / 1e6).rounded() },
        ]
        return cells + figures.map(Terminal.figure)
    }

    /// The bound of the bucket that holds the 99th percentile; nil without a commit.
    private static func commitMilliseconds(from old: Scrape, to new: Scrape) -> Double? {
        let name = "amas_raft_commit_duration_seconds_bucket"
        let counts = new.sums(name, by: "le").merging(old.sums(name, by: "le"), uniquingKeysWith: -)
        guard let all = counts["+Inf"], all > 0 else { return nil }
        return counts.filter { $0.value >= 0.99 * all }.compactMap { Double($0.key) }.min().map { $0 * 1000 }
    }

    private func tasks(_ cluster: JSONValue) -> String {
        ["queued", "executing", "waiting_approval", "unpersisted"].map {
            "\(TaskPrinting.plain(cluster["tasks"]?[$0])) \($0.replacing("_", with: " "))"
        }.joined(separator: ", ")
    }

    private func breakers(_ metrics: Scrape) -> String {
        let states = metrics.sums("amas_breaker_state", by: "provider")
        guard !states.isEmpty else { return "no providers" }
        let troubled = states.filter { $0.value > 0 }.map { "\($0.key) \($0.value == 1 ? "half-open" : "OPEN")" }
        return
            (["\(Terminal.figure(metrics.sum("amas_ai_provider_usable"))) of \(states.count) providers usable"]
            + troubled.sorted()).joined(separator: ", ")
    }

    private var budget: String {
        let (all, failed) = now.map(\.requests).reduce((0.0, 0.0)) { ($0.0 + $1.all, $0.1 + $1.failed) }
        let spent = Terminal.figure(100 * failed / max(all, 1) / Self.errorBudget)
        return
            "\(spent) % spent at 99.9 %: \(Terminal.figure(failed)) of \(Terminal.figure(all)) requests failed since the nodes started"
    }
}
