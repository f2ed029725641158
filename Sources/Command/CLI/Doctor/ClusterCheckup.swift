import Egress
import FoundationEssentials
import JSON
import Node

/// What a cluster says of itself.
struct ClusterCheckup: Sendable {
    /// Beyond, deadlines, tokens and logs of two nodes no longer fit together.
    private static let clockTolerance = 2.0
    private static let reportedJumpSeconds: UInt64 = 60

    let client: ClusterClient
    /// One client for each address, because every node has its own health and clock.
    let nodes: [ClusterClient]
    /// `amas dev` is one node by design.
    var isDevNode = false

    /// - Throws: if nobody answers, or not to this key.
    func findings() async throws(CommandFailure) -> [Finding] {
        var findings = Self.findings(ofCluster: try await client.request(.get, "/api/v1/cluster").body, isDevNode: isDevNode)
        findings += Self.findings(ofHealth: try await client.request(.get, "/api/v1/health").body)
        for node in nodes {
            let requested = Date()
            guard let health = try? await node.request(.get, "/api/v1/health").body else { continue }
            // Most faults are reported by several nodes, and a load balancer responds for one of them again.
            findings += Self.findings(ofHealth: health).filter { finding in
                !findings.contains { $0.subject == finding.subject && $0.problem == finding.problem }
            }
            if let clock = Self.clock(in: health, requested: requested),
                !findings.contains(where: { $0.subject == clock.subject })
            {
                findings.append(clock)
            }
        }
        do throws(CommandFailure) {
            findings += Self.findings(ofUsers: try await client.list(UsersCommand.path, "users"))
        } catch {
            // The faults that were found may be the cause, so they must still be printed.
            guard !findings.isEmpty, error.code != .access else { throw error }
            Terminal.error("the users were not checked: \(error.message)")
        }
        return findings
    }

    static func findings(ofCluster cluster: JSONValue, isDevNode: Bool = false) -> [Finding] {
        var findings: [Finding] = []
        if cluster["has_quorum"] != .bool(true) {
            findings.append(
                Finding(
                    subject: "cluster", problem: "no quorum: the cluster cannot accept writes",
                    advice: "start the members that are down; amas cluster status lists them"))
        } else if cluster["failure_tolerance"]?.integerValue ?? 0 == 0, !isDevNode {
            let advice =
                cluster["members"]?.arrayValue?.count == 1
                ? "one node is enough for development; in production, run three voters"
                : "restart the members that are down, or add members: amas cluster add"
            findings.append(
                Finding(
                    subject: "cluster", problem: "failure tolerance is 0: losing one voter stops the cluster",
                    advice: advice))
        }
        findings += clockFindings(ofCluster: cluster)
        let alarms = (cluster["alarms"]?.arrayValue ?? []).filter { $0["alarm"]?.stringValue != "clock_skew" }
        return findings
            + alarms.map { alarm in
                Finding(
                    subject: "member \(TaskPrinting.plain(alarm["member"]))",
                    problem: "alarm \(TaskPrinting.plain(alarm["alarm"]))", advice: "see its log")
            }
    }

    private static func clockFindings(ofCluster cluster: JSONValue) -> [Finding] {
        var findings: [Finding] = []
        for alarm in cluster["alarms"]?.arrayValue ?? [] where alarm["alarm"]?.stringValue == "clock_skew" {
            let member = cluster["members"]?.arrayValue?.first { $0["name"] == alarm["member"] }
            let skew = member?["clock_skew_seconds"]?.numberValue ?? 0
            let seconds = Int(exactly: abs(skew).rounded()) ?? .max
            findings.append(
                Finding(
                    subject: "clock of \(TaskPrinting.plain(alarm["member"]))",
                    problem: "clock skew: it is \(seconds) s \(skew > 0 ? "ahead of" : "behind") the cluster's time",
                    advice: "synchronize it with NTP (chrony, systemd-timesyncd)"))
        }
        if let jump = cluster["clock"]?["unsettled_jump_seconds"]?.integerValue, jump.magnitude > reportedJumpSeconds {
            findings.append(
                Finding(
                    subject: "cluster clock",
                    problem: "it jumped \(jump.magnitude) s \(jump > 0 ? "forward" : "back") in the last 24 hours",
                    advice: "if the time is wrong, correct it now: retention follows a jump after 24 hours"))
        }
        return findings
    }

    static func findings(ofHealth health: JSONValue) -> [Finding] {
        (health["components"]?.arrayValue ?? []).filter { $0["status"]?.stringValue != "ok" }.map { component in
            Finding(
                subject: TaskPrinting.plain(component["name"]),
                problem: "is \(TaskPrinting.plain(component["status"])): \(TaskPrinting.plain(component["detail"]))",
                advice: "see the log of node \(TaskPrinting.plain(health["node"]))")
        }
    }

    static func findings(ofUsers users: JSONValue) -> [Finding] {
        let hasAdministrator = (users["users"]?.arrayValue ?? []).contains { user in
            user["disabled"] != .bool(true) && (user["roles"]?.arrayValue ?? []).contains("admin")
        }
        guard !hasAdministrator else { return [] }
        return [
            Finding(
                subject: "users", problem: "no enabled admin user: only the operator key can administer the cluster",
                advice: "run amas users create NAME --role admin, and keep the operator key for emergencies")
        ]
    }

    /// Half of the way there and back is taken for the way back.
    private static func clock(in health: JSONValue, requested: Date) -> Finding? {
        guard let time = health["time"]?.stringValue.flatMap(Self.date) else { return nil }
        let way = Date().timeIntervalSince(requested) / 2
        let offset = time.timeIntervalSince(requested.addingTimeInterval(way))
        guard abs(offset) > clockTolerance + way else { return nil }
        return Finding(
            subject: "clock of \(TaskPrinting.plain(health["node"]))",
            problem: "it is \(Int(abs(offset).rounded())) s \(offset > 0 ? "ahead of" : "behind") this machine's clock",
            advice: "synchronize both clocks with NTP (chrony, systemd-timesyncd)")
    }

    private static func date(_ text: String) -> Date? {
        try? Date(text, strategy: Date.ISO8601FormatStyle(includingFractionalSeconds: true))
    }
}
