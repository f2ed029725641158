import ArgumentParser
import Egress
import JSON
import Node

struct UsersCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "users", abstract: "Look at who can log in, and change it.",
        discussion: """
            Roles: viewer reads; user also makes tasks and runs its own; analyst runs everybody's; manager also makes \
            agents and approves steps; admin does everything; cluster_admin looks after the nodes only. A user may \
            have several.
            """,
        subcommands: [List.self, Create.self, Change.self, Remove.self])
    static let path = "/api/v1/users"

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Everybody who can log in.")
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let body = try await options.client().list(UsersCommand.path, "users")
            guard options.output == .table else { return TaskPrinting.printJSON(body) }
            let rows = (body["users"]?.arrayValue ?? []).map { user in
                let state = user["disabled"] == .bool(true) ? "disabled" : "enabled"
                let opens = user["has_password"] == .bool(true) ? .string("password") : user["identity_provider"]
                let cells: [JSONValue?] = [
                    user["name"], user["roles"], .string(state), opens, user["display_name"], user["email"],
                    user["updated_at"],
                ]
                return cells.map { TaskPrinting.plain($0) }
            }
            Terminal.output(
                Terminal.table([["NAME", "ROLES", "STATE", "OPENED BY", "CALLED", "EMAIL", "CHANGED"]] + rows))
        }
    }

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Make a user; asks for the password.")
        @Argument(help: "The name: a-z, 0-9 and ._+@-, as in ann@example.org.") var name: String
        @OptionGroup var fields: UserFields
        @Flag(name: .long, help: "Without a password: an identity provider vouches for the user.")
        var noPassword = false
        @OptionGroup var password: PasswordOptions
        @OptionGroup var options: ClientOptions

        func validate() throws {
            if fields.role.isEmpty { throw ValidationError("--role is needed: what may the user do?") }
        }

        func run() async throws {
            var body = fields.body
            body["name"] = .string(name)
            if !noPassword { body["password"] = .string(try password.ask("Password of \(name)").reveal()) }
            let user = try await options.client().request(.post, UsersCommand.path, body: JSONValue(members: body)).body
            UsersCommand.print(user, "made", options.output)
        }
    }

    struct Change: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Change what is named; what it takes away is gone at once, on every node.")
        @Argument(help: "The user's name.") var name: String
        @OptionGroup var fields: UserFields
        @Flag(name: .long, help: "Ask for a new password; all logins end.") var password = false
        @OptionGroup var source: PasswordOptions
        @Flag(inversion: .prefixedEnableDisable, help: "Whether the user can log in and its keys open anything.")
        var login: Bool?
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let body = try changes()
            let user = try await options.client().request(
                .patch, "\(UsersCommand.path)/\(name.percentEncoded)", body: JSONValue(members: body)
            ).body
            UsersCommand.print(user, "changed", options.output)
        }

        /// Not inlined: Swift 6.3's optimiser ends while it splits `run` with this in it.
        @inline(never)
        private func changes() throws -> [String: JSONValue] {
            var body = fields.body
            if password || source.passwordFile != nil {
                body["password"] = .string(try source.ask("New password of \(name)").reveal())
            }
            if let login { body["disabled"] = .bool(!login) }
            guard !body.isEmpty else { throw CommandFailure(code: .usage, message: "say what shall change") }
            return body
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Remove a user for good, with all keys. What it made stays.")
        @Argument(help: "The user's name; nobody gets it again.") var name: String
        @OptionGroup var options: ClientOptions

        func run() async throws {
            _ = try await options.client().request(.delete, "\(UsersCommand.path)/\(name.percentEncoded)")
        }
    }

    private static func print(_ user: JSONValue, _ what: String, _ format: OutputFormat) {
        guard format == .table else { return TaskPrinting.printJSON(user) }
        Terminal.output("\(what) \(TaskPrinting.plain(user["name"])): \(TaskPrinting.plain(user["roles"]))")
    }
}

/// What can be said of a user.
struct UserFields: ParsableArguments {
    @Option(name: .long, help: "A role; several may be given, and take the place of those that the user has.")
    var role: [String] = []
    @Option(name: .long, help: "What people call the user.") var displayName: String?
    @Option(name: .long, help: "The address.") var email: String?

    var body: [String: JSONValue] {
        var body: [String: JSONValue] = [:]
        if !role.isEmpty { body["roles"] = .array(role.map { .string($0) }) }
        if let displayName { body["display_name"] = .string(displayName) }
        if let email { body["email"] = .string(email) }
        return body
    }
}
