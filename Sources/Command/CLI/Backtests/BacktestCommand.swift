import ArgumentParser
import Egress
import JSON

struct BacktestCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backtest", abstract: "Replay an agent's recorded tasks with another prompt, model or version.",
        discussion: "Example: amas backtest support --since 7d --model openai/gpt-5-mini",
        subcommands: [Run.self, Show.self, Watch.self, List.self, Cancel.self, Delete.self], defaultSubcommand: Run.self
    )

    static let path = "/api/v1/backtests"

    static func path(of id: String) -> String { "\(path)/\(id.percentEncoded)" }

    struct Show: AsyncParsableCommand, BacktestIDArgument {
        static let configuration = CommandConfiguration(abstract: "Print a backtest, or compare one of its runs.")
        @Argument(help: "Backtest ID.") var id: String
        @Option(name: .customLong("run"), help: "Print this run's old and new values, from the first difference.")
        var number: UInt32?
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let suffix = number.map { "/runs/\($0)" } ?? ""
            let body = try await options.client().request(.get, BacktestCommand.path(of: id) + suffix).body
            guard options.output == .table else { return TaskPrinting.printJSON(body) }
            Terminal.output(number == nil ? BacktestReport(document: body).text : Self.comparison(body))
        }

        private static func comparison(_ run: JSONValue) -> String {
            var lines = ["\(TaskPrinting.plain(run["task_id"]))  \(run["outcome"]?.stringValue ?? "unfinished")"]
            if let subject = run["subject"]?.stringValue { lines.append(subject) }
            if case let difference = BacktestReport.firstDifference(of: run), !difference.isEmpty {
                lines.append(difference)
            }
            for row in run["rows"]?.arrayValue ?? [] {
                lines += ["", TaskPrinting.plain(row["name"])]
                if row["before"] == row["after"] {
                    lines += marked(row["before"], with: " ")
                } else {
                    lines += marked(row["before"], with: "-") + marked(row["after"], with: "+")
                }
            }
            return lines.joined(separator: "\n")
        }

        private static func marked(_ value: JSONValue?, with mark: String) -> [String] {
            let text = value?.stringValue ?? "(none)"
            return text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).map { "\(mark) \($0)" }
        }
    }

    struct Watch: AsyncParsableCommand, BacktestIDArgument {
        static let configuration = CommandConfiguration(
            abstract: "Follow a backtest until it ends, then print it.", discussion: BacktestGate.exitCodes)
        @Argument(help: "Backtest ID.") var id: String
        @OptionGroup var gate: BacktestGate
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let client = try options.client()
            let backtest = try await client.request(.get, BacktestCommand.path(of: id)).body
            try await BacktestFollowing(client: client, gate: gate, format: options.output).run(from: backtest)
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "List backtests, newest first.")
        @Option(help: "Only the backtests of this agent.") var agent: String?
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let query = agent.map { "?agent=\($0.percentEncoded)" } ?? ""
            let body = try await options.client().request(.get, BacktestCommand.path + query).body
            guard options.output == .table else { return TaskPrinting.printJSON(body) }
            let fields = ["backtest_id", "agent", "status", "created_at", "model", "version", "spent_usd"]
            let rows = (body["backtests"]?.arrayValue ?? []).map { backtest -> [String] in
                fields.map { TaskPrinting.plain(backtest[$0]) } + [BacktestReport(document: backtest).progress]
            }
            let header = ["BACKTEST", "AGENT", "STATUS", "CREATED", "MODEL", "VERSION", "SPENT_USD", "RUNS"]
            Terminal.output(Terminal.table([header] + rows))
        }
    }

    struct Cancel: AsyncParsableCommand, BacktestIDArgument {
        static let configuration = CommandConfiguration(abstract: "Cancel a backtest. Its finished runs stay.")
        @Argument(help: "Backtest ID.") var id: String
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let path = BacktestCommand.path(of: id) + "/cancel"
            let body = try await options.client().request(.post, path, body: .object([:])).body
            guard options.output == .table else { return TaskPrinting.printJSON(body) }
            let report = BacktestReport(document: body)
            Terminal.output("\(id) is \(report.status) after \(report.progress)")
        }
    }

    struct Delete: AsyncParsableCommand, BacktestIDArgument {
        static let configuration = CommandConfiguration(abstract: "Delete a backtest with its results.")
        @Argument(help: "Backtest ID.") var id: String
        @OptionGroup var options: ClientOptions

        func run() async throws {
            _ = try await options.client().request(.delete, BacktestCommand.path(of: id))
            guard options.output == .table else { return TaskPrinting.printJSON(["deleted": .string(id)]) }
            Terminal.output("deleted \(id)")
        }
    }
}
