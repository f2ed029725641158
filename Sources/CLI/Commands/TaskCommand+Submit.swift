import AgentRuntime
import ArgumentParser
import FoundationEssentials
import JSON
import Node

extension TaskCommand {
    struct Submit: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Submit a task.", discussion: "Describe the task either with options or with --file, not both.")

        @OptionGroup var task: NewTask
        @Option(
            help: ArgumentHelp(
                "JSON body for POST /api/v1/tasks, with an optional plan; - for standard input.",
                valueName: "json"))
        var file: String?
        @Option(name: .long, help: "Idempotency key that makes it safe to repeat the command (default: a random key).")
        var idempotencyKey: String?
        @Flag(name: .long, help: "Wait until the task finishes, then print the report.")
        var wait = false
        @OptionGroup var options: ClientOptions

        func validate() throws {
            let members = try task.members().keys.sorted()
            if file != nil, !members.isEmpty {
                throw ValidationError(
                    "--file describes the whole task: set \(members.joined(separator: ", ")) in the file")
            }
            if file == nil, task.type == nil {
                throw ValidationError("specify the task type with --type, or the whole task with --file")
            }
            if wait, task.hold {
                throw ValidationError("--hold and --wait cannot be combined: a held task does not finish")
            }
        }

        func run() async throws {
            // A file's own bytes: what the API finds wrong is there, and numbers and the order of members stay.
            let body = try file.map { try Array(InputFile.text($0).utf8) } ?? AgentJSON.encode(task.members())
            let key = idempotencyKey ?? UUID().uuidString
            let client = try options.client()
            let created: JSONValue
            do throws(CommandFailure) {
                created = try await client.submit(task: body, idempotencyKey: key)
            } catch {
                guard error.code == .noQuorum || error.code == .timeout else { throw error }
                throw CommandFailure(
                    code: error.code, message: "\(error.message); to retry safely, pass --idempotency-key \(key)")
            }
            guard wait, let id = created["task_id"]?.stringValue else {
                return TaskPrinting.print(created, options.output)
            }
            Terminal.error("submitted \(id)")
            let ended = try await TaskFollowing(client: client, taskID: id).run()
            TaskPrinting.print(ended, options.output)
            try TaskPrinting.checkSuccess(ended)
        }
    }
}
