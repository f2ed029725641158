import ArgumentParser
import Egress
import Glibc
import JSON
import TextEncoding

struct SecretsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "secrets", abstract: "Manage credentials for private repositories and files.",
        subcommands: [List.self, Store.self, Remove.self])
    private static let path: String = "/api/v1/secrets"

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "List the secrets that you own or may use.")
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let body = try await options.client().list(SecretsCommand.path, "secrets")
            guard options.output == .table else { return TaskPrinting.printJSON(body) }
            let rows = (body["secrets"]?.arrayValue ?? []).map { secret in
                ["name", "host", "owner", "users", "key_id", "updated_at"].map { TaskPrinting.plain(secret[$0]) }
            }
            Terminal.output(Terminal.table([["SECRET", "HOST", "OWNER", "SHARED WITH", "KEY", "UPDATED"]] + rows))
        }
    }

    struct Store: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set", abstract: "Create or replace a secret.",
            discussion: """
                Prompts for the value, or reads it from the standard input. It cannot be read back.

                Example: amas secrets set github --host github.com < token.txt
                """)
        @Argument(help: "The secret's name.") var name: String
        @Option(help: "The only host that receives the value, with its port if that is not 443.") var host: String
        @Option(help: "The user name, if the server needs one with the token or password.") var username: String?
        @Option(help: ArgumentHelp("A user who may use the secret too, or * for all. Repeatable.", valueName: "user"))
        var share: [String] = []
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let client = try options.client()
            let value = try isatty(STDIN_FILENO) == 1 ? SecretPrompt.ask("Value").reveal() : InputFile.text("-")
            var members: [String: JSONValue] = [
                "value": .string(value.trimmed), "host": .string(host), "users": .array(share.map(JSONValue.string)),
            ]
            members["username"] = username.map(JSONValue.string)
            let known = try await client.list(SecretsCommand.path, "secrets")["secrets"]?.arrayValue ?? []
            let exists = known.contains { $0["name"]?.stringValue == name }
            if !exists { members["name"] = .string(name) }
            let path = SecretsCommand.path + (exists ? "/\(name.percentEncoded)" : "")
            let secret = try await client.request(exists ? .put : .post, path, body: JSONValue(members: members)).body
            guard options.output == .table else { return TaskPrinting.printJSON(secret) }
            Terminal.output("\(exists ? "replaced" : "created") \(name) for \(TaskPrinting.plain(secret["host"]))")
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Delete a secret.")
        @Argument(help: "The secret's name.") var name: String
        @OptionGroup var options: ClientOptions

        func run() async throws {
            _ = try await options.client().request(.delete, "\(SecretsCommand.path)/\(name.percentEncoded)")
        }
    }
}
