import ArgumentParser
import Egress
import JSON

extension UsersCommand {
    struct Subject: ParsableArguments {
        @Argument(help: "User name. The user may have been deleted.") var name: String
        @Option(name: .long, help: "Only what this API key has started.") var key: String?
        @OptionGroup var options: ClientOptions

        func decide(_ action: String, _ fields: [String: JSONValue] = [:]) async throws {
            var body = fields
            body["key_id"] = key.map(JSONValue.string)
            let path = "\(StartedWork.path(user: name))/\(action)"
            let counts = try await options.client().request(
                .post, path, body: JSONValue(members: body), patience: .seconds(60)
            ).body
            options.printFields(["tasks", "schedules", "rules"], of: counts)
            for reason in counts["skipped"]?.arrayValue ?? [] {
                Terminal.error("still held: \(TaskPrinting.plain(reason))")
            }
        }
    }

    struct Held: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "List the users whose work a revocation holds.")
        @OptionGroup var options: ClientOptions

        func run() async throws {
            try await options.printList("users", at: "held-work", columns: ["name", "tasks", "automation"])
        }
    }

    struct Work: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show what a user has started, and what of it a revocation holds.")
        @OptionGroup var subject: Subject

        func run() async throws {
            try await StartedWork(at: StartedWork.path(user: subject.name, key: subject.key), subject.options).print(
                subject.options)
        }
    }

    struct Reassign: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Continue the tasks, schedules and rules that a revocation holds.")
        @OptionGroup var subject: Subject
        @Option(name: .long, help: "User whose permissions they get. May be the same user.") var to: String
        @Flag(help: "Send results to the callback URLs that the revoked user or key has chosen.")
        var acceptCallbacks = false

        func run() async throws {
            var fields: [String: JSONValue] = ["to": .string(to)]
            if acceptCallbacks { fields["accept_callbacks"] = .bool(true) }
            try await subject.decide("reassign", fields)
        }
    }

    struct CancelWork: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Cancel the tasks, and delete the schedules and rules, that a revocation holds.")
        @OptionGroup var subject: Subject

        func run() async throws { try await subject.decide("cancel") }
    }

    struct DeleteUploads: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Delete a deleted user's uploads that are no longer needed.")
        @Argument(help: "User name.") var name: String
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let counts = try await options.client().request(
                .delete, "\(UsersCommand.path)/\(name.percentEncoded)/uploads"
            ).body
            options.printFields(["deleted", "kept"], of: counts)
        }
    }
}

/// What a revocation of a user or an API key affects.
struct StartedWork {
    private let work: JSONValue

    static func path(user: String, key: String? = nil) -> String {
        "\(UsersCommand.path)/\(user.percentEncoded)/work" + (key.map { "?key_id=\($0.percentEncoded)" } ?? "")
    }

    init(at path: String, _ options: ClientOptions) async throws {
        work = try await options.client().request(.get, path).body
    }

    func print(_ options: ClientOptions) {
        guard options.output == .table else { return TaskPrinting.printJSON(work) }
        Terminal.output(lines.isEmpty ? "no tasks, leases, secrets, schedules or rules" : lines.joined(separator: "\n"))
    }

    /// Lists the work on the standard error, if there is any.
    func report(under heading: String) {
        if !lines.isEmpty { Terminal.error(([heading] + lines).joined(separator: "\n  ")) }
    }

    private var lines: [String] {
        let labels = [("tasks", "unfinished tasks"), ("held_tasks", "of these, held"), ("leases", "leases")]
        let counts = labels.filter { work[$0.0]?.integerValue != 0 }.map { "\($1): \(TaskPrinting.plain(work[$0]))" }
        let secrets = (work["secrets"]?.arrayValue ?? []).map { "secret \(TaskPrinting.plain($0))" }
        let automation = (work["automation"]?.arrayValue ?? []).map { item -> String in
            let reason = item["paused_reason"]?.stringValue.map { ", paused because \($0)" } ?? ""
            return "\(TaskPrinting.plain(item["kind"])) \(TaskPrinting.plain(item["name"]))\(reason)"
        }
        let callbacks = (work["callbacks"]?.arrayValue ?? []).map { "callbacks to \(TaskPrinting.plain($0))" }
        return counts + secrets + automation + callbacks
    }
}

extension ClientOptions {
    fileprivate func printFields(_ names: [String], of object: JSONValue) {
        guard output == .table else { return TaskPrinting.printJSON(object) }
        Terminal.output(Terminal.table([names.map { $0.uppercased() }, names.map { TaskPrinting.plain(object[$0]) }]))
    }
}
