import ArgumentParser
import Egress
import FoundationEssentials
import JSON

struct TaskCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "task", abstract: "Submit tasks and follow them.",
        subcommands: [
            Submit.self, Execute.self, Get.self, Watch.self, Explain.self, List.self, Approve.self, Reject.self,
            Cancel.self,
        ])

    struct Execute: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Run a task that was submitted with --hold, or once more one that has ended.")
        @OptionGroup var options: ClientOptions
        @Argument(help: "The task's id.") var id: String

        func run() async throws {
            let answer = try await options.client().request(
                .post, "/api/v1/tasks/\(id.percentEncoded)/execute", body: .object([:]),
                headers: [HTTPHeader("idempotency-key", UUID().uuidString)])
            TaskPrinting.print(answer.body, options.output)
        }
    }

    struct Get: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Print a task with its result.")
        @OptionGroup var options: ClientOptions
        @Argument(help: "The task's id.") var id: String
        @Option(
            help: ArgumentHelp(
                "Write the documents that its agents have made into this folder, and over none that is there.",
                valueName: "dir"))
        var artifacts: String?

        func run() async throws {
            let client = try options.client()
            let task = try await client.request(.get, "/api/v1/tasks/\(id.percentEncoded)").body
            TaskPrinting.print(task, options.output)
            if options.output == .table, TaskPrinting.isWaiting(task) {
                for sentence in await AwaitedApprovals(client: client, taskID: id).sentences() {
                    Terminal.output("\n\(sentence)")
                }
            }
            guard let artifacts else { return }
            for path in try TaskArtifacts(task).write(to: artifacts) { Terminal.error("wrote \(path)") }
        }
    }

    struct Watch: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Follow a task to its end, then print it.",
            discussion: """
                Events are noted on the standard error as they come, each once, from whichever endpoint lives; --timeout bounds the \
                whole. With -o json each event is one line on the standard output, and the task is the last line. \
                Exit code 1 if the task failed or was cancelled, 5 if it has not ended in time.
                """)
        @OptionGroup var options: ClientOptions
        @Argument(help: "The task's id.") var id: String

        func run() async throws {
            let following = TaskFollowing(
                client: try options.client(), taskID: id, printsEvents: options.output == .json)
            let task = try await following.run()
            TaskPrinting.print(task, options.output)
            try TaskPrinting.checkSuccess(task)
        }
    }

    struct Explain: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract:
                "Print what happened to a task: where it ran, what its tools did, whom it asked, and what people decided."
        )
        @OptionGroup var options: ClientOptions
        @Argument(help: "The task's id.") var id: String

        func run() async throws {
            let client = try options.client()
            let path = "/api/v1/tasks/\(id.percentEncoded)"
            let task = try await client.request(.get, path).body
            let runs = try await client.list("\(path)/executions", "executions")
            guard options.output == .table else { return TaskPrinting.printJSON(runs) }
            // Without them the rest is worth telling all the same.
            let events = try? await client.list("\(path)/events", "events")
            Terminal.output(
                TaskTimeline(
                    task: task, executions: runs["executions"]?.arrayValue ?? [],
                    events: events?["events"]?.arrayValue ?? []
                ).text)
            guard events?["partial"] != .bool(false) else { return }
            Terminal.error("what people have decided may be missing: not all events of the task can be had")
        }
    }

    struct Approve: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Let a step begin that waits for a person.")
        @OptionGroup var decision: Decision
        func run() async throws { try await decision.send("approve") }
    }

    struct Reject: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Have a step fail that waits for a person.")
        @OptionGroup var decision: Decision
        func run() async throws { try await decision.send("reject") }
    }

    /// What a person says about one step.
    struct Decision: ParsableArguments {
        @Argument(help: "The task's id.") var id: String
        @Option(help: "The step's id; not needed where only one waits.") var step: String?
        @Option(help: "Why; others see it.") var reason: String?
        @OptionGroup var options: ClientOptions

        func send(_ word: String) async throws {
            var body: [String: JSONValue] = [:]
            if let step { body["step"] = .string(step) }
            if let reason { body["reason"] = .string(reason) }
            let answer = try await options.client().request(
                .post, "/api/v1/tasks/\(id.percentEncoded)/\(word)", body: JSONValue(members: body))
            TaskPrinting.print(answer.body, options.output)
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "List tasks, the newest first.")
        @OptionGroup var options: ClientOptions
        @Option(name: .long, help: "Only tasks with this status.") var status: String?
        @Option(name: .long, help: "Only tasks of this type.") var type: String?
        @Option(name: .long, help: "At most so many (1 to 1000).") var limit: Int = 20
        @Option(name: .long, help: "Goes on where the page ended that gave this as its next_cursor.") var cursor:
            String?

        func validate() throws {
            guard (1...1000).contains(limit) else { throw ValidationError("--limit is from 1 to 1000") }
        }

        func run() async throws {
            var query = "?limit=\(limit)"
            if let status { query += "&status=\(status.percentEncoded)" }
            if let type { query += "&task_type=\(type.percentEncoded)" }
            if let cursor { query += "&cursor=\(cursor.percentEncoded)" }
            let answer = try await options.client().request(.get, "/api/v1/tasks" + query)
            TaskPrinting.printList(answer.body, options.output)
        }
    }

    struct Cancel: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Ask for the end of a task.")
        @OptionGroup var options: ClientOptions
        @Argument(help: "The task's id.") var id: String

        func run() async throws {
            let answer = try await options.client().request(
                .post, "/api/v1/tasks/\(id.percentEncoded)/cancel", body: .object([:]))
            TaskPrinting.print(answer.body, options.output)
        }
    }
}
