import ArgumentParser
import Egress
import JSON
import Node

struct UsersCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "users", abstract: "Manage users.",
        discussion: """
            Roles: viewer can read; user can also create tasks and run its own; analyst can run all users' tasks; \
            manager can also create agents and approve steps; admin can do everything; cluster_admin can only \
            administer the nodes. A user can have several roles.
            """,
        subcommands: [List.self, Create.self, Change.self, Remove.self, Held.self, Work.self, Reassign.self, CancelWork.self, DeleteUploads.self])
    static let path = "/api/v1/users"

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "List users.")
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let body = try await options.client().list(UsersCommand.path, "users")
            guard options.output == .table else { return TaskPrinting.printJSON(body) }
            let rows = (body["users"]?.arrayValue ?? []).map { user in
                let state = user["disabled"] == .bool(true) ? "disabled" : "enabled"
                let opens = user["has_password"] == .bool(true) ? .string("password") : user["identity_provider"]
                let cells: [JSONValue?] = [
                    user["name"], user["roles"], .string(state), opens, user["display_name"], user["email"],
                    user["updated_at"], .array(["teams", "group_teams"].flatMap { user[$0]?.arrayValue ?? [] }),
                ]
                return cells.map { TaskPrinting.plain($0) }
            }
            Terminal.output(
                Terminal.table(
                    [["NAME", "ROLES", "STATE", "LOGIN METHODS", "DISPLAY NAME", "EMAIL", "CHANGED", "TEAMS"]] + rows))
        }
    }

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Create a user. Prompts for the password.")
        @Argument(help: "User name: a-z, 0-9 and ._+@-, such as ann@example.org.") var name: String
        @OptionGroup var fields: UserFields
        @Flag(name: .long, help: "Create the user without a password, for login through an identity provider.")
        var noPassword = false
        @OptionGroup var password: PasswordOptions
        @OptionGroup var options: ClientOptions

        func validate() throws {
            if fields.role.isEmpty { throw ValidationError("--role is required") }
        }

        func run() async throws {
            var body = fields.body
            body["name"] = .string(name)
            if !noPassword { body["password"] = .string(try password.ask("Password for \(name)").reveal()) }
            let user = try await options.client().request(.post, UsersCommand.path, body: JSONValue(members: body)).body
            UsersCommand.print(user, "created", options.output)
        }
    }

    struct Change: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Update the given fields of a user. Removed permissions take effect at once on all nodes.")
        @Argument(help: "User name.") var name: String
        @OptionGroup var fields: UserFields
        @Flag(name: .long, help: "Prompt for a new password, and revoke all the user's logins.") var password = false
        @OptionGroup var source: PasswordOptions
        @Flag(inversion: .prefixedEnableDisable, help: "Enable or disable the user's logins and API keys.")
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
                body["password"] = .string(try source.ask("New password for \(name)").reveal())
            }
            if let login { body["disabled"] = .bool(!login) }
            guard !body.isEmpty else { throw CommandFailure(code: .usage, message: "specify at least one change") }
            return body
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Delete a user and all the user's API keys. What the user has started is held.")
        @Argument(help: "User name. It cannot be reused.") var name: String
        @OptionGroup var options: ClientOptions

        func run() async throws {
            // The summary needs another permission, and must not prevent the revocation.
            let work = try? await StartedWork(at: StartedWork.path(user: name), options)
            _ = try await options.client().request(.delete, "\(UsersCommand.path)/\(name.percentEncoded)")
            work?.report(under: "Stopped; see amas users reassign and amas users cancel-work:")
        }
    }

    private static func print(_ user: JSONValue, _ what: String, _ format: OutputFormat) {
        guard format == .table else { return TaskPrinting.printJSON(user) }
        Terminal.output("\(what) \(TaskPrinting.plain(user["name"])): \(TaskPrinting.plain(user["roles"]))")
    }
}

/// What can be said of a user.
struct UserFields: ParsableArguments {
    @Option(name: .long, help: "Role. Can be repeated; replaces the user's current roles.")
    var role: [String] = []
    @Option(name: .long, help: "Team. Can be repeated; replaces the user's current teams. '' removes all.") var team: [String] = []
    @Option(name: .long, help: "Display name.") var displayName: String?
    @Option(name: .long, help: "Email address.") var email: String?

    var body: [String: JSONValue] {
        var body: [String: JSONValue] = [:]
        if !role.isEmpty { body["roles"] = .array(role.map { .string($0) }) }
        if !team.isEmpty { body["teams"] = .array(team.filter { !$0.isEmpty }.map { .string($0) }) }
        if let displayName { body["display_name"] = .string(displayName) }
        if let email { body["email"] = .string(email) }
        return body
    }
}
