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
        @OptionGroup var customer: CustomerOption
        @Option(
            help: ArgumentHelp(
                "JSON body for POST /api/v1/tasks, with an optional plan; - for standard input.",
                valueName: "json"))
        var file: String?
        @Option(
            help: ArgumentHelp(
                "Upload this local file or directory and use it as the target. Honours .gitignore.", valueName: "path"))
        var upload: String?
        @OptionGroup var attachments: AttachmentOptions
        @Option(name: .long, help: "Idempotency key that makes it safe to repeat the command (default: a random key).")
        var idempotencyKey: String?
        @Flag(name: .long, help: "Wait until the task finishes, then print the report.")
        var wait = false
        @Flag(name: .shortAndLong, help: "Print only the task's ID.")
        var quiet = false
        @OptionGroup var options: ClientOptions

        func validate() throws {
            let members = try task.memberNames() + (customer.id == nil ? [] : ["customer"])
            if file != nil, !members.isEmpty {
                throw ValidationError(
                    "--file describes the whole task: set \(members.joined(separator: ", ")) in the file")
            }
            if file == nil, task.type == nil {
                throw ValidationError("specify the task type with --type, or the whole task with --file")
            }
            if upload != nil, task.target != nil { throw ValidationError("--upload and --target cannot be combined") }
            if upload != nil, idempotencyKey != nil {
                throw ValidationError(
                    "--upload creates a new upload each time; with --idempotency-key, use amas uploads create and --target"
                )
            }
            if wait, quiet { throw ValidationError("--quiet and --wait cannot be combined; use amas task watch") }
            if wait, task.hold {
                throw ValidationError("--hold and --wait cannot be combined: a held task does not finish")
            }
        }

        func run() async throws {
            let client = try options.client()
            // A file's own bytes: what the API finds wrong is there, and numbers and the order of members stay.
            var body =
                if let file { try Array(InputFile.text(file).utf8) } else {
                    try AgentJSON.encode(await task.members(on: client, customer: customer.id))
                }
            let key = idempotencyKey ?? UUID().uuidString
            var retryOptions = "--idempotency-key \(key)"
            if let upload {
                guard var members = JSONValue.read(body)?.objectValue, members["target"] == nil else {
                    throw ValidationError("with --upload, the task must be a JSON object without a target")
                }
                let target = try await client.uploadTarget(upload, for: CustomerLabel(task: members))
                members["target"] = .string(target)
                (body, retryOptions) = (try AgentJSON.encode(members), "\(retryOptions), and the target \(target)")
            }
            if !attachments.isEmpty {
                guard var members = JSONValue.read(body)?.objectValue, members["files"] == nil else {
                    throw ValidationError("with --attach, the task must be a JSON object without files")
                }
                members["files"] = try await attachments.upload(to: client, for: CustomerLabel(task: members))
                body = try AgentJSON.encode(members)
            }
            let created: JSONValue
            do throws(CommandFailure) {
                created = try await client.submit(task: body, idempotencyKey: key, headers: attachments.headers)
            } catch {
                guard error.code == .noQuorum || error.code == .timeout else { throw error }
                throw CommandFailure(
                    code: error.code, message: "\(error.message); to retry safely, pass \(retryOptions)")
            }
            guard !quiet else { return Terminal.output(TaskPrinting.plain(created["task_id"])) }
            guard wait, let id = created["task_id"]?.stringValue else {
                return TaskPrinting.print(created, options.output)
            }
            Terminal.error("submitted \(id)")
            let ended = try await TaskFollowing(client: client, taskID: id).run()
            await TaskReport(task: ended, client: client).print(options.output)
            try TaskPrinting.checkSuccess(ended)
        }
    }
}
