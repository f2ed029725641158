import ArgumentParser
import Egress
import JSON

struct KeysCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "keys", abstract: "Manage API keys. Administrators can also manage other users' keys.",
        subcommands: [List.self, Create.self, Remove.self])
    static let path = "/api/v1/auth/api-keys"

    struct Owner: ParsableArguments {
        @Option(name: .long, help: "Owner of the keys, for user administrators (default: you).") var user: String?

        var path: String { user.map { "\(UsersCommand.path)/\($0.percentEncoded)/api-keys" } ?? KeysCommand.path }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "List API keys with their scopes and last use.")
        @OptionGroup var owner: Owner
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let body = try await options.client().list(owner.path, "api_keys")
            guard options.output == .table else { return TaskPrinting.printJSON(body) }
            let names = ["key_id", "title", "scopes", "created_at", "expires_at", "last_used_at", "queues", "team"]
            let rows = (body["api_keys"]?.arrayValue ?? []).map { key in names.map { TaskPrinting.plain(key[$0]) } }
            let head = ["KEY", "TITLE", "SCOPES", "CREATED", "EXPIRES", "LAST USED", "QUEUES", "TEAM"]
            Terminal.output(Terminal.table([head] + rows))
        }
    }

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Create an API key and print it. It is shown only once.",
            discussion: """
                Requires a login, and prompts for the password if the login is not recent. A key has at most your \
                permissions; --scope restricts it further.
                """)
        @Argument(help: "Title that describes the key's purpose.") var title: String
        @Option(name: .long, help: "Permission to grant, such as task:create. Can be repeated (default: all of yours).")
        var scope: [String] = []
        @Option(name: .long, help: "Create a worker key for this queue, or * for all. Can be repeated.")
        var queue: [String] = []
        @Option(name: .long, help: "Bind the key to one of your teams, which then pays for all its calls and tasks.")
        var team: String?
        @Option(
            name: [.long, .customLong("days")],
            help: .duration("Time until the key expires (default: never). A plain number counts days."))
        var expiresIn: TimeSpan?
        @OptionGroup var options: ClientOptions

        private var lifetimeSeconds: Double? { expiresIn?.seconds(withDefaultUnit: TimeSpan.day).rounded(.up) }

        func validate() throws {
            if let lifetimeSeconds, !(TimeSpan.minute...3650 * TimeSpan.day).contains(lifetimeSeconds) {
                throw ValidationError("--expires-in must be from 1m to 3650d")
            }
        }

        func run() async throws {
            var body: [String: JSONValue] = ["title": .string(title)]
            if !scope.isEmpty { body["scopes"] = .array(scope.map { .string($0) }) }
            if !queue.isEmpty { body["queues"] = .array(queue.map { .string($0) }) }
            body["team"] = team.map(JSONValue.string)
            body["lifetime_seconds"] = lifetimeSeconds.map { .integer(Int64($0)) }
            let key = try await options.client().request(.post, KeysCommand.path, body: JSONValue(members: body)).body
            guard options.output == .table else { return TaskPrinting.printJSON(key) }
            Terminal.output(TaskPrinting.plain(key["key"]))
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Revoke an API key on all nodes, and stop what it has started.")
        @Argument(help: "Key ID: the second part of amas_ID_…, as shown by amas keys list.") var id: String
        @Option(name: .long, help: "ID of another key of the same user, which keeps its tasks, schedules, rules and secrets.")
        var successor: String?
        @Flag(name: .long, help: "Only show what the key has started.") var dryRun = false
        @OptionGroup var owner: Owner
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let path = "\(owner.path)/\(id.percentEncoded)"
            let workPath = owner.user.map { StartedWork.path(user: $0, key: id) } ?? "\(path)/work"
            if dryRun { return try await StartedWork(at: workPath, options).print(options) }
            // The summary needs another permission, and must not prevent the revocation.
            let work = try? await StartedWork(at: workPath, options)
            _ = try await options.client().request(.delete, path + (successor.map { "?successor=\($0.percentEncoded)" } ?? ""))
            work?.report(
                under: successor == nil
                    ? "Stopped; see amas users reassign and amas users cancel-work:" : "Passed to the successor, except for leases:")
        }
    }
}
