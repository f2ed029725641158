import ArgumentParser
import Egress
import FoundationEssentials
import JSON
import Telemetry
import TextEncoding

extension BacktestCommand {
    struct Run: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Start a backtest, follow it, and print how each run differs.",
            discussion: """
                The agent needs record_days and a running worker. No checkpoint's effect runs, but code outside \
                checkpoints does. Unchanged model requests are free.

                \(BacktestGate.exitCodes)
                """)
        private static let defaultAge = "7d"

        @Argument(help: "Agent ID.") var agent: String
        @Argument(help: ArgumentHelp("The tasks to replay, instead of --since.", valueName: "task-id"))
        var tasks: [String] = []
        @Option(
            help: ArgumentHelp(
                "Replay the tasks since then: an age, a date or an RFC 3339 time (default: \(Run.defaultAge)).",
                valueName: "time"))
        var since: String?
        @Option(help: "Maximum number of tasks, from 1 to 1000 (default: 100).") var limit: Int64?
        @Option(help: "The model to test (default: the agent's).") var model: String?
        @Option(help: "The prompt to test (default: the agent's).") var prompt: String?
        @Option(help: ArgumentHelp("A file with that prompt; - is standard input.", valueName: "file"))
        var promptFile: String?
        @Option(help: ArgumentHelp("The worker version to test (default: the current one).", valueName: "version"))
        var workerVersion: String?
        @Option(help: ArgumentHelp("An agent that scores each pair of results.", valueName: "agent"))
        var scorer: String?
        @Option(
            name: .customLong("repeat"),
            help: ArgumentHelp(
                "Also run each task this often unchanged, with paid model calls, to show how much the model varies.",
                valueName: "count"))
        var repeats: Int64?
        @Option(help: "Budget for changed model calls, in US dollars. (default: 1.00)", transform: Double.dollars)
        var budgetUsd: Double = 1
        @Flag(help: "Print the backtest's ID and exit without waiting.") var detach = false
        @OptionGroup var gate: BacktestGate
        @OptionGroup var options: ClientOptions

        func validate() throws {
            if !tasks.isEmpty, since != nil || limit != nil {
                throw ValidationError("name the tasks by ID, or select them with --since and --limit, not both")
            }
            if prompt != nil, promptFile != nil { throw ValidationError("use either --prompt or --prompt-file") }
            if gate.minScore != nil, scorer == nil { throw ValidationError("--min-score needs --scorer") }
            if detach, gate.minScore != nil || !gate.failOn.isEmpty {
                throw ValidationError("--detach checks nothing; give --fail-on and --min-score to amas backtest watch")
            }
        }

        func run() async throws {
            let body = try requestBody()
            let client = try options.client()
            let key = HTTPHeader("idempotency-key", UUID().uuidString)
            let backtest = try await client.request(.post, BacktestCommand.path, body: body, headers: [key]).body
            let id = BacktestReport(document: backtest).id
            if detach { return options.output == .json ? TaskPrinting.printJSON(backtest) : Terminal.output(id) }
            Terminal.error("started \(id) with a budget of \(TaskPrinting.dollars(budgetUsd)) USD")
            try await BacktestFollowing(client: client, gate: gate, format: options.output).run(from: backtest)
        }

        private func requestBody() throws -> JSONValue {
            var members: [String: JSONValue] = ["agent": .string(agent), "budget_usd": .number(budgetUsd)]
            if tasks.isEmpty {
                let text = since ?? Self.defaultAge
                guard let time = FailureOptions.time(text, now: WallTime.system()) else {
                    throw ValidationError("--since is \(text); use an age such as 7d, a date, or an RFC 3339 time")
                }
                members["since"] = .string(time.rfc3339)
                members["limit"] = limit.map(JSONValue.integer)
            } else {
                members["task_ids"] = .array(tasks.map(JSONValue.string))
            }
            members["model"] = model.map(JSONValue.string)
            members["version"] = workerVersion.map(JSONValue.string)
            members["scorer"] = scorer.map(JSONValue.string)
            members["repeat"] = repeats.map(JSONValue.integer)
            members["prompt"] = prompt.map(JSONValue.string)
            if let promptFile { members["prompt"] = .string(try InputFile.text(promptFile).trimmed) }
            return JSONValue(members: members)
        }
    }
}
