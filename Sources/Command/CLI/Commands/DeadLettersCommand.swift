import ArgumentParser
import Egress
import JSON
import Node

struct DeadLettersCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "dead-letters",
        abstract: "Manage tasks that failed by deadline, poison or max_attempts.",
        subcommands: [List.self, Replay.self, Purge.self])
    static let path = "/api/v1/dead-letters"

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "List dead letters, newest first.", discussion: "Exit code 3 if there are any.")
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let body = try await options.client().request(.get, DeadLettersCommand.path).body
            let letters = body["dead_letters"]?.arrayValue ?? []
            switch options.output {
            case .json: TaskPrinting.printJSON(body)
            case .table:
                let names = ["task_id", "reason", "attempts", "failed_at", "title", "message"]
                let rows = letters.map { letter in names.map { TaskPrinting.plain(letter[$0]) } }
                Terminal.output(
                    Terminal.table([["TASK", "REASON", "ATTEMPTS", "FAILED", "TITLE", "MESSAGE"]] + rows))
            }
            guard let total = body["total"]?.integerValue, total > 0 else { return }
            throw CommandFailure(code: .degraded, message: "\(total) in total")
        }
    }

    struct Replay: AsyncParsableCommand, TaskIDArgument {
        static let configuration = CommandConfiguration(
            abstract: "Run a task again from the start, which repeats its effects.",
            discussion: """
                The task starts without checkpoints and with new idempotency keys. To continue it without repeating \
                effects, use amas task resume ID, or amas task resume --dead-letters for all.
                """)
        @OptionGroup var options: ClientOptions
        @Argument(help: "Task ID.") var id: String

        func run() async throws {
            let answer = try await options.client().request(
                .post, "\(DeadLettersCommand.path)/\(id.percentEncoded)/replay", body: .object([:]))
            TaskPrinting.print(answer.body, options.output)
        }
    }

    struct Purge: AsyncParsableCommand, TaskIDArgument {
        static let configuration = CommandConfiguration(
            abstract: "Remove a task from the dead-letter list. The task stays readable.")
        @OptionGroup var options: ClientOptions
        @Argument(help: "Task ID.") var id: String

        func run() async throws {
            _ = try await options.client().request(.delete, "\(DeadLettersCommand.path)/\(id.percentEncoded)")
        }
    }
}
