import ArgumentParser
import Egress
import JSON
import Node

struct ClusterCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster", abstract: "Show the cluster's status and change its membership.",
        subcommands: [
            Status.self, Add.self, Promote.self, Remove.self, Replace.self, TransferLeadership.self, Drain.self,
            SettingsCommand.self, AcceptRollback.self,
        ])

    struct Status: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show the members, the leader and the failure tolerance.",
            discussion:
                "Exit code 0 if healthy, 3 if a member or a service is unavailable, 4 if there is no quorum.")
        @OptionGroup var options: ClientOptions

        func run() async throws {
            // A node that is cut off sees no quorum where another does: the best view counts.
            let client = try options.client()
            let patience = Duration.seconds(min(options.timeout, 3))
            let body: JSONValue
            do throws(CommandFailure) {
                body = try await client.request(
                    .get, "/api/v1/cluster", patience: patience, suffices: { $0.body["has_quorum"] == .bool(true) }
                ).body
            } catch {
                // Nobody who would answer: that is what a cluster without a quorum looks like from here.
                guard error.code == .failed || error.code == .timeout else { throw error }
                throw CommandFailure(code: .noQuorum, message: "no node is reachable: \(error.message)")
            }
            let health = try await client.request(.get, "/api/v1/health", patience: patience).body
            let troubles = Self.troubles(health, ignoring: ["cluster"])
            switch options.output {
            case .json: TaskPrinting.printJSON(body)
            case .table: Terminal.output(([Self.text(body)] + troubles).joined(separator: "\n"))
            }
            guard case .bool(true)? = body["has_quorum"] else {
                throw CommandFailure(code: .noQuorum, message: "the cluster has no quorum")
            }
            let missing = Self.members(body).filter { $0["status"]?.stringValue != "available" }
            let reasons =
                missing.map { "\(TaskPrinting.plain($0["name"])) is \(TaskPrinting.plain($0["status"]))" }
                + Self.troubles(health, ignoring: ["cluster"] + Self.optionalComponents)
            guard reasons.isEmpty else {
                let list = reasons.joined(separator: ", ")
                throw CommandFailure(code: .degraded, message: "the cluster is degraded: \(list)")
            }
        }

        /// Their faults are printed, but say nothing about the members, so they do not stop a script that waits for a
        /// healthy cluster.
        private static let optionalComponents: [String] = ["cache", "graph", "conversations"]

        /// What the cluster uses and does not have, by the word of the node that answered.
        private static func troubles(_ health: JSONValue, ignoring ignored: [String]) -> [String] {
            (health["components"]?.arrayValue ?? [])
                .filter { !ignored.contains($0["name"]?.stringValue ?? "") && $0["status"]?.stringValue != "ok" }
                .map {
                    "\(TaskPrinting.plain($0["name"])) is \(TaskPrinting.plain($0["status"])) "
                        + "(\(TaskPrinting.plain($0["detail"])))"
                }
        }

        private static func members(_ body: JSONValue) -> [JSONValue] { body["members"]?.arrayValue ?? [] }

        private static func text(_ body: JSONValue) -> String {
            let names = [
                "name", "role", "status", "match_index", "lag_entries", "last_contact_seconds", "clock_skew_seconds",
                "http_address", "version",
            ]
            let rows = members(body).map { member in
                names.map {
                    ($0 == "name" && member["leader"] == .bool(true) ? "*" : "") + TaskPrinting.plain(member[$0])
                }
            }
            let leader = body["leader"]?.stringValue ?? "none"
            let tolerance = TaskPrinting.plain(body["failure_tolerance"])
            let head =
                "leader \(leader)  term \(TaskPrinting.plain(body["term"]))  "
                + "commit \(TaskPrinting.plain(body["indices"]?["commit"]))  "
                + "tolerates \(tolerance) failure\(tolerance == "1" ? "" : "s")  "
                + "seen by \(TaskPrinting.plain(body["seen_by"]))"
            return head + "\n\n"
                + Terminal.table(
                    [["NAME", "ROLE", "STATUS", "MATCH", "LAG", "CONTACT", "SKEW", "ADDRESS", "VERSION"]] + rows)
        }
    }
}
