import ArgumentParser
import Egress
import JSON

struct KeysCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "keys", abstract: "API keys, for programs: yours, and for administrators those of others.",
        subcommands: [List.self, Create.self, Remove.self])
    static let path = "/api/v1/auth/api-keys"

    struct Owner: ParsableArguments {
        @Option(name: .long, help: "Whose keys, for those who administer users (default: yours).") var user: String?

        var path: String { user.map { "\(UsersCommand.path)/\($0.percentEncoded)/api-keys" } ?? KeysCommand.path }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "What each may do, and when it was last used.")
        @OptionGroup var owner: Owner
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let body = try await options.client().list(owner.path, "api_keys")
            guard options.output == .table else { return TaskPrinting.printJSON(body) }
            let names = ["key_id", "title", "scopes", "created_at", "expires_at", "last_used_at"]
            let rows = (body["api_keys"]?.arrayValue ?? []).map { key in names.map { TaskPrinting.plain(key[$0]) } }
            Terminal.output(Terminal.table([["KEY", "TITLE", "MAY", "MADE", "UNTIL", "USED"]] + rows))
        }
    }

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Make a key and print it. It is shown this once.",
            discussion: """
                Needs a login, and asks for the password again if that is an old one. A key can do no more than you; \
                --scope cuts it down.
                """)
        @Argument(help: "What it is for.") var title: String
        @Option(name: .long, help: "What it may do, such as task:create; may be given several times (default: all).")
        var scope: [String] = []
        @Option(name: .long, help: "Days after which it ends (default: never).") var days: Int?
        @OptionGroup var options: ClientOptions

        func validate() throws {
            if let days, !(1...3650).contains(days) { throw ValidationError("--days is from 1 to 3650") }
        }

        func run() async throws {
            var body: [String: JSONValue] = ["title": .string(title)]
            if !scope.isEmpty { body["scopes"] = .array(scope.map { .string($0) }) }
            if let days { body["lifetime_seconds"] = .integer(Int64(days) * 86_400) }
            let key = try await options.client().request(.post, KeysCommand.path, body: JSONValue(members: body)).body
            guard options.output == .table else { return TaskPrinting.printJSON(key) }
            Terminal.output(TaskPrinting.plain(key["key"]))
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "The key opens nothing any more, on any node.")
        @Argument(help: "The key's id: the second part of amas_ID_…, as amas keys list shows it.") var id: String
        @OptionGroup var owner: Owner
        @OptionGroup var options: ClientOptions

        func run() async throws {
            _ = try await options.client().request(.delete, "\(owner.path)/\(id.percentEncoded)")
        }
    }
}
