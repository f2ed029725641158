import ArgumentParser
import Egress
import JSON
import Node
import TextEncoding

struct LoginCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "login", abstract: "Log in to a cluster; every other command then needs no key.",
        discussion: """
            Asks for the password. What the cluster gives is kept in amas/login.json under $XDG_CONFIG_HOME or \
            ~/.config, which only you can read, and is sent to that cluster alone. AMAS_TOKEN and --token-file go \
            before it.
            """)
    @Argument(help: "Your name there.") var name: String
    @Option(name: .long, help: "A file with the password, in place of the question; - is the standard input.")
    var passwordFile: String?
    @OptionGroup var options: ClientOptions

    func run() async throws {
        guard let file = LoginFile.standard else {
            throw CommandFailure(code: .usage, message: "there is no home to keep the login in: set HOME")
        }
        let urls = options.urlsOrLogin
        let client = try ClusterClient(urls: urls, credential: .anonymous, timeout: .seconds(options.timeout))
        let password = try PasswordOptions.read(passwordFile) ?? SecretPrompt.ask("Password of \(name)")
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
        commandName: "logout", abstract: "End the login of amas login, on every node at once.")
    @Flag(name: .long, help: "End all your other logins as well.") var everywhere = false
    @Option(name: .long, help: "Seconds to wait for an answer.") var timeout: Int = 30

    func run() async throws {
        guard let file = LoginFile.standard, let login = file.read() else {
            throw CommandFailure(code: .usage, message: "nobody is logged in")
        }
        let client = try ClusterClient(urls: login.urls, credential: .login(file), timeout: .seconds(timeout))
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
    @Option(name: .long, help: "A file with the password, in place of the question; - is the standard input.")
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
