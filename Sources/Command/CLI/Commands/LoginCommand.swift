import ArgumentParser
import Egress
import JSON
import Node
import TextEncoding

struct LoginCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "login", abstract: "Log in to a cluster, so that other commands need no API key.",
        discussion: """
            Prompts for the password. The tokens are saved in amas/login.json under $XDG_CONFIG_HOME or ~/.config, \
            readable only by you, and are sent only to that cluster. AMAS_TOKEN and --token-file take precedence.
            """)
    @Argument(help: "User name.") var name: String
    @Option(name: .long, help: "Read the password from this file instead of prompting; - for standard input.")
    var passwordFile: String?
    @OptionGroup var options: ClientOptions

    func run() async throws {
        guard let file = LoginFile.standard else {
            throw CommandFailure(code: .usage, message: "cannot save the login without a home directory: set HOME")
        }
        let urls = options.urlsOrLogin
        let client = try ClusterClient(urls: urls, credential: .anonymous, timeout: .seconds(options.timeout))
        let password = try PasswordOptions.read(passwordFile) ?? SecretPrompt.ask("Password for \(name)")
        let answer = try await client.request(
            .post, "/api/v1/auth/login",
            body: ["name": .string(name), "password": .string(password.reveal())])
        try file.write(try SavedLogin(answer.body, urls: options.allURLs.isEmpty ? urls : options.allURLs))
        guard options.output == .table else { return TaskPrinting.printJSON(answer.body["user"] ?? .null) }
        Terminal.output("logged in as \(TaskPrinting.plain(answer.body["user"]?["name"]))")
    }
}

struct LogoutCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "logout", abstract: "Revoke the saved login on all nodes.")
    @Flag(name: .long, help: "Also revoke all your other logins.") var everywhere = false
    @Flag(help: "Only delete the saved login, for a cluster that is gone. It stays valid until it expires.")
    var local: Bool = false
    @Option(name: .long, help: .duration("How long to wait for the cluster.")) var timeout = TimeSpan(seconds: 30)

    func run() async throws {
        guard let file = LoginFile.standard, let login = file.read() else {
            throw CommandFailure(code: .usage, message: "not logged in")
        }
        guard !local || !everywhere else { throw ValidationError("--local cannot be combined with --everywhere") }
        if local { return file.remove() }
        let client = try ClusterClient(urls: login.urls, credential: .login(file), timeout: .seconds(timeout.seconds))
        do throws(CommandFailure) {
            _ = try await client.request(.post, "/api/v1/auth/logout", body: ["everywhere": .bool(everywhere)])
        } catch {
            // It has ended already.
            guard error.code == .access else { throw error }
        }
        file.remove()
    }
}

/// Where the commands that set a password get it from.
struct PasswordOptions: ParsableArguments {
    @Option(name: .long, help: "Read the password from this file instead of prompting; - for standard input.")
    var passwordFile: String?

    func ask(_ question: String) throws(CommandFailure) -> Secret {
        if let given = try Self.read(passwordFile) { return given }
        return try SecretPrompt.askForNew(question)
    }

    /// Nil without a file.
    static func read(_ path: String?) throws(CommandFailure) -> Secret? {
        guard let path else { return nil }
        return Secret(try InputFile.text(path).trimmed)
    }
}
