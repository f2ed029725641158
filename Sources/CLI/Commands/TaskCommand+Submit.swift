import AgentRuntime
import ArgumentParser
import FoundationEssentials
import JSON
import Node

extension TaskCommand {
    struct Submit: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Submit a task.", discussion: "Either the options say what it is, or a file does: never both.")

        @OptionGroup var task: NewTask
        @Option(
            help: ArgumentHelp(
                "The whole task as POST /api/v1/tasks takes it, with its plan if it has one; - is the standard input.",
                valueName: "json"))
        var file: String?
        @Option(name: .long, help: "Makes repeating the command harmless (default: a random key).")
        var idempotencyKey: String?
        @Flag(name: .long, help: "Wait for the end and print the report.")
        var wait = false
        @OptionGroup var options: ClientOptions

        func validate() throws {
            let members = try task.members().keys.sorted()
            if file != nil, !members.isEmpty {
                throw ValidationError("--file has the whole task: write \(members.joined(separator: ", ")) there")
            }
            if file == nil, task.type == nil {
                throw ValidationError("say what kind of task it is with --type, or all about it with --file")
            }
            if wait, task.hold {
                throw ValidationError("a task that is held does not end: leave away --hold or --wait")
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
                    code: error.code, message: "\(error.message); its key was: --idempotency-key \(key)")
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
