import ArgumentParser
import Egress
import Glibc
import JSON
import Node
import Telemetry

struct UsageCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "usage", abstract: "Show model calls and their cost, and limit API keys and teams.",
        subcommands: [Summary.self, Calls.self, ListLimits.self, Limit.self], defaultSubcommand: Summary.self)
    static let path = "/api/v1/usage"

    struct Selection: ParsableArguments {
        @Option(name: .long, help: "Start: an age such as 12h or 7d, a date in UTC, or an RFC 3339 time.")
        var from: String?
        @Option(name: .long, help: "End, exclusive, in the same forms.") var to: String?
        @Option(name: .long, help: "Only calls of this user.") var user: String?
        @Option(name: .long, help: "Only calls of the API key with this ID.") var key: String?
        @Option(name: .long, help: "Only calls of this team.") var team: String?
        @Option(help: ArgumentHelp("Only calls for this customer.", valueName: "id")) var customer: String?
        @Option(name: .long, help: "Only calls to this model.") var model: String?
        @Option(name: .long, help: "Only calls to this provider.") var provider: String?
        @Option(name: .long, help: "Only calls of this agent.") var agent: String?
        @Option(help: ArgumentHelp("Only calls of workers with this version.", valueName: "version"))
        var workerVersion: String?
        @Option(name: .long, help: "Only calls with this tag.") var tag: String?
        @Option(name: .long, help: "Only calls with this status.") var status: String?
        @Flag(name: .long, help: "Print all rows and columns as CSV.") var csv = false

        func validate() throws {
            for case let text? in [from, to] where Self.time(text) == nil {
                throw ValidationError("\(text) is not an age such as 7d, a date such as 2030-01-31 or an RFC 3339 time")
            }
        }

        private static func time(_ text: String) -> String? {
            let now = WallTime.system()
            return FailureOptions.time(text, now: now)?.rfc3339
        }

        func query(adding others: [(String, String?)]) -> String {
            let items = [
                ("from", from.flatMap(Self.time)), ("to", to.flatMap(Self.time)), ("user", user), ("key", key),
                ("team", team), ("model", model), ("provider", provider), ("agent", agent), ("tag", tag),
                ("status", status), ("version", workerVersion), ("customer", customer),
            ]
            let pairs = (items + others).compactMap { name, value in value.map { "\(name)=\($0.percentEncoded)" } }
            return pairs.isEmpty ? "" : "?" + pairs.joined(separator: "&")
        }
    }

    struct Summary: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Sum up calls, tokens and cost.")
        @Option(
            name: .long, help: "user, key, team, model, provider, agent, version, tag, status, minute, hour or day.")
        var groupBy = "user"
        @OptionGroup var selection: Selection
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let query = selection.query(adding: [("group_by", groupBy)])
            if selection.csv { return try await printCSV("\(path)/export\(query)", options) }
            let report = try await options.client().request(.get, path + query).body
            if report["complete"]?.boolValue == false { noteLostCalls() }
            guard options.output == .table else { return TaskPrinting.printJSON(report) }
            var total = report["totals"]?.objectValue ?? [:]
            total[groupBy] = "(total)"
            printTable(
                (report["groups"]?.arrayValue ?? []) + [JSONValue(members: total)],
                [groupBy, "calls", "failed_calls", "input_tokens", "cached_input_tokens", "output_tokens", "cost_usd"])
            if report["scope"] == "own" { Terminal.error("note: these are only your and your teams' calls") }
            if let calls = total["estimated_calls"]?.integerValue, calls > 0 {
                let cost = digits(total["estimated_cost_usd"]?.numberValue ?? 0)
                Terminal.error("note: the cost of \(calls) of these calls, \(cost) USD, is an estimate")
            }
            if let calls = total["unpriced_calls"]?.integerValue, calls > 0 {
                Terminal.error("note: the cost leaves out \(calls) of these calls, whose model has no price")
            }
        }
    }

    struct Calls: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "List model calls, the newest first.")
        @Option(name: .long, help: "Only calls of the task with this ID.") var task: String?
        @Option(name: .long, help: "Maximum number of calls, unless --csv is given.") var limit = 50
        @OptionGroup var selection: Selection
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let query = selection.query(adding: [("task_id", task), ("limit", selection.csv ? nil : String(limit))])
            if selection.csv { return try await printCSV("\(path)/calls/export\(query)", options) }
            let page = try await options.client().request(.get, "\(path)/calls\(query)").body
            if page["complete"]?.boolValue == false { noteLostCalls() }
            guard options.output == .table else { return TaskPrinting.printJSON(page) }
            let calls = page["calls"]?.arrayValue ?? []
            var columns = [
                "ended_at", "user", "model", "status", "input_tokens", "output_tokens", "latency_ms", "cost_usd",
            ]
            if calls.contains(where: { !TaskPrinting.plain($0["version"]).isEmpty }) { columns.append("version") }
            if calls.contains(where: { $0["estimated"]?.boolValue == true }) { columns.append("estimated") }
            if calls.contains(where: { $0["priced"]?.boolValue == false }) { columns.append("priced") }
            printTable(calls, columns)
            if page["next_cursor"]?.stringValue != nil { Terminal.error("there are older calls; --csv prints all") }
        }
    }

    private static func printCSV(_ path: String, _ options: ClientOptions) async throws {
        try await options.client().download(path) { bytes in
            guard Terminal.write(bytes, to: STDOUT_FILENO) else {
                throw CommandFailure(code: .failed, message: "cannot write to standard output")
            }
        } onHeaders: { headers in
            if headers["X-Amas-Complete"] == "false" { noteLostCalls() }
        }
    }

    private static func noteLostCalls() {
        Terminal.error("note: the sums may be too low: PostgreSQL has lost model calls from this time range")
    }

    /// Six decimal places, or twelve for an amount that would otherwise appear as zero.
    private static func digits(_ dollars: Double) -> String {
        let isTiny = dollars < 1e-6
        let units = UInt64(exactly: (dollars * (isTiny ? 1e12 : 1e6)).rounded()) ?? 0
        return String(decoding: JSONWriter.document { $0.decimal(units, digits: isTiny ? 12 : 6) }, as: UTF8.self)
    }

    static func printTable(_ rows: [JSONValue], _ columns: [String]) {
        func cell(_ row: JSONValue, _ column: String) -> String {
            if row[column]?.arrayValue?.isEmpty == true { return "(none)" }
            guard column.hasSuffix("_usd"), let amount = row[column]?.numberValue else {
                return TaskPrinting.plain(row[column])
            }
            return digits(amount)
        }
        let lines = rows.map { row in columns.map { cell(row, $0) } }
        Terminal.output(Terminal.table([columns.map { $0.uppercased() }] + lines))
    }
}
