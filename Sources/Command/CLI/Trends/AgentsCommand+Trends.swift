import APICore
import ArgumentParser
import Egress
import JSON
import Node
import Telemetry

extension AgentsCommand {
    static let regressionsPath = "/api/v1/analytics/regressions"

    struct Trends: AsyncParsableCommand {
        enum Split: String, CaseIterable, ExpressibleByArgument {
            case version, model, prompt, time
        }

        static let configuration = CommandConfiguration(
            abstract: "Compare an agent's runs by version, model, prompt or time, and show what got worse.")
        @OptionGroup var options: ClientOptions
        @Argument(help: "Agent ID.") var id: String
        @Option(help: .duration("How far to look back (default: 7d).")) var since: TimeSpan?
        @Option(help: "What each row stands for.") var by = Split.version

        func validate() throws {
            guard seconds > 0 else { throw ValidationError("--since must be positive") }
        }

        private var seconds: Double { since?.seconds ?? 7 * TimeSpan.day }

        func run() async throws {
            let client = try options.client()
            let bucket = seconds <= 120 * TimeSpan.minute ? "minute" : seconds <= 2 * TimeSpan.day ? "hour" : "day"
            let query =
                "from=\(WallTime(secondsAgo: seconds).rfc3339)&bucket=\(bucket)" + (by == .time ? "" : "&split=\(by)")
            let trends = try await client.request(.get, "\(path)/\(id.percentEncoded)/trends?\(query)").body
            let found = try await client.request(.get, "\(regressionsPath)?agent=\(id.percentEncoded)").body
            guard options.output == .table else {
                var members = trends.objectValue ?? [:]
                members["regressions"] = found["regressions"]
                return TaskPrinting.printJSON(JSONValue(members: members))
            }
            let worse = TrendPrinting.lines(found["regressions"]?.arrayValue ?? []).joined(separator: "\n")
            let parts = [table(trends), Self.canary(trends), Self.changes(trends), Self.conflicts(trends), worse]
            Terminal.output(parts.filter { !$0.isEmpty }.joined(separator: "\n\n"))
        }

        private func table(_ trends: JSONValue) -> String {
            let series = trends["series"]?.arrayValue ?? []
            guard let buckets = series.first?["buckets"]?.arrayValue else { return "no runs in this time" }
            let rows: [[String]] =
                by == .time
                ? buckets.map { [TrendPrinting.minute($0["start"])] + TrendPrinting.columns($0) }
                : series.map { [$0["key"]?.stringValue ?? "-"] + TrendPrinting.columns($0["totals"]) }
            return Terminal.table([[by.rawValue.uppercased()] + TrendPrinting.header] + rows)
        }

        private static func canary(_ trends: JSONValue) -> String {
            guard let canary = trends["canary"], canary != .null else { return "" }
            let current = "\(TaskPrinting.plain(canary["current_version"])) (current)"
            let new = "\(TaskPrinting.plain(canary["version"])) (canary, \(TaskPrinting.plain(canary["percent"]))%)"
            return Terminal.table([
                ["SINCE \(TrendPrinting.minute(canary["since"]))"] + TrendPrinting.header,
                [current] + TrendPrinting.columns(canary["current_totals"]),
                [new] + TrendPrinting.columns(canary["totals"]),
            ])
        }

        private static func conflicts(_ trends: JSONValue) -> String {
            let lines = (trends["state_conflicts"]?.arrayValue ?? []).map { conflict -> String in
                func field(_ name: String) -> String { TaskPrinting.plain(conflict[name]) }
                return "Failed turns of version \(field("version")) that had read the state of version "
                    + "\(field("written_by")): \(field("failures")). They count for \(field("counted_for"))."
            }
            return lines.joined(separator: "\n")
        }

        private static func changes(_ trends: JSONValue) -> String {
            let rows = (trends["changes"]?.arrayValue ?? []).map { change -> [String] in
                let fields = ["kind", "previous", "value", "percent"].map { TaskPrinting.plain(change[$0]) }
                return [TrendPrinting.minute(change["at"])] + fields
            }
            return rows.isEmpty ? "" : Terminal.table([["CHANGED", "WHAT", "FROM", "TO", "PERCENT"]] + rows)
        }
    }
}

extension WallTime {
    init(secondsAgo seconds: Double) {
        self.init(microsecondsSince1970: WallTime.system().microsecondsSince1970 - Int64(seconds * 1_000_000))
    }
}
