import ArgumentParser
import Egress
import FoundationEssentials
import Node
import TextEncoding

enum OutputFormat: String, ExpressibleByArgument, CaseIterable {
    case table, json
}

/// How a command finds its cluster and prints its answer.
struct ClientOptions: ParsableArguments {
    @Option(
        name: .long,
        help: "Cluster URLs, separated by commas (default: $AMAS_URL, then $AMAS_NODES).")
    var url: String?

    @Option(
        name: .long, help: "File that contains the API key (default: $AMAS_TOKEN, then the login saved by amas login).")
    var tokenFile: String?

    @Option(name: .customLong("timeout"), help: .duration("How long to wait for the cluster."))
    var timeLimit = TimeSpan(seconds: 30)

    @Option(
        name: [.customShort("o"), .customLong("output")],
        help: ArgumentHelp("Output format (default: table).", valueName: "output"))
    var format: OutputFormat?

    var timeout: Int { timeLimit.wholeSeconds }
    var output: OutputFormat { format ?? .table }

    static let timeouts: ClosedRange<Int> = 1...3600

    func validate() throws {
        guard Self.timeouts.contains(timeout) else { throw ValidationError("--timeout must be from 1 to 3600 seconds") }
    }

    /// - Parameter subject: completes the note that a terminal shows while the command is silent.
    func client(waitingFor subject: String = "the cluster") throws(CommandFailure) -> ClusterClient {
        try client(of: urlsOrLogin, waitingFor: subject)
    }

    /// A client for each node by itself: those of `--url`, else of `AMAS_NODES`, else wherever the cluster is.
    func nodes() throws(CommandFailure) -> NodeClients {
        let named = Self.list(url ?? ProcessInfo.processInfo.environment["AMAS_NODES"])
        let urls = named.isEmpty ? urlsOrLogin : named
        guard !urls.isEmpty else {
            throw CommandFailure(code: .usage, message: "specify the nodes with --url or AMAS_NODES")
        }
        return NodeClients(clients: try urls.map { url throws(CommandFailure) in (url, try client(of: [url])) })
    }

    /// The cluster named by options or variables, else that of the login, else a running `amas dev`.
    var urlsOrLogin: [String] {
        guard urls.isEmpty else { return urls }
        return LoginFile.standard?.read()?.urls ?? DevNodeFile.current?.runningNode().map { [$0.url] } ?? []
    }

    /// Whether the commands go to a cluster other than a running `amas dev`.
    func namesCluster(otherThan dev: DevNode?) -> Bool { !urlsOrLogin.isEmpty && urlsOrLogin != [dev?.url] }

    /// Whether the commands go to a running `amas dev`.
    var usesDevNode: Bool { DevNodeFile.current?.runningNode().map { urlsOrLogin == [$0.url] } ?? false }

    private func client(
        of urls: [String], waitingFor subject: String = "the cluster"
    ) throws(CommandFailure) -> ClusterClient {
        Terminal.noteIfSilent("waiting for \(subject); press Ctrl-C to stop")
        let login = LoginFile.standard?.read()
        if let key = try key() {
            return try ClusterClient(urls: urls, credential: .key(key), timeout: .seconds(timeout))
        }
        // Tokens go to the cluster that gave them, whatever else a command is pointed at.
        var credential = ClientCredential.anonymous
        if let login, login.covers(urls), let file = LoginFile.standard {
            credential = .login(file)
        } else if let dev = DevNodeFile.current?.runningNode(), urls == [dev.url] {
            credential = .key(Secret(try Self.key(in: dev.keyFile)))
        }
        return try ClusterClient(urls: urls, credential: credential, timeout: .seconds(timeout))
    }

    /// Where the cluster was said to be; empty if that was not said.
    var urls: [String] { lists.first { !$0.isEmpty } ?? [] }

    /// The same with all that is known of that cluster: the environment's two lists are of one.
    var allURLs: [String] { url == nil ? lists.flatMap { $0 } : urls }

    private var lists: [[String]] {
        let environment = ProcessInfo.processInfo.environment
        return [url, environment["AMAS_URL"], environment["AMAS_NODES"]].map(Self.list)
    }

    private static func list(_ text: String?) -> [String] { (text ?? "").split(separator: ",").map(withoutDashboard) }

    /// A link to a page of the dashboard names its cluster too.
    private static func withoutDashboard(_ url: Substring) -> String {
        let parts = url.split(separator: "/", omittingEmptySubsequences: false)
        // The first three are the scheme, an empty part and the host.
        let end = parts.dropFirst(3).firstIndex(of: "ui") ?? parts.endIndex
        return parts[..<end].joined(separator: "/")
    }

    private func key() throws(CommandFailure) -> Secret? {
        let token = try tokenFile.map(Self.key(in:)) ?? ProcessInfo.processInfo.environment["AMAS_TOKEN"]
        return token.flatMap { $0.isEmpty ? nil : Secret($0) }
    }

    private static func key(in tokenFile: String) throws(CommandFailure) -> String {
        guard let text = try? String(contentsOfFile: tokenFile, encoding: .utf8) else {
            throw CommandFailure(code: .usage, message: "cannot read the API key from \(tokenFile)")
        }
        return text.trimmed
    }
}

extension ClientOptions {
    /// For a command that has other options than these.
    static func with(url: String?, tokenFile: String? = nil, timeout: Int = 30) -> ClientOptions {
        var options = ClientOptions()
        options.url = url
        options.tokenFile = tokenFile
        options.timeLimit = TimeSpan(seconds: timeout)
        options.format = .table
        return options
    }
}

extension String {
    /// As one segment of a path or one value of a query: everything but RFC 3986's unreserved characters escaped.
    var percentEncoded: String { PercentEncoding.encode(self) }

    /// As one word of a shell command.
    var shellQuoted: String {
        let isPlain = allSatisfy { $0.isLetter || $0.isNumber || "/._-".contains($0) }
        return isPlain ? self : "'\(replacing("'", with: #"'\''"#))'"
    }
}
