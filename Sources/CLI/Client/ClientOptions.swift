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
        help: "Where the cluster is; several are separated by commas (default: $AMAS_URL, then $AMAS_NODES).")
    var url: String?

    @Option(name: .long, help: "A file with the API key (default: $AMAS_TOKEN, then what amas login was given).")
    var tokenFile: String?

    @Option(name: .long, help: "Seconds to wait for an answer.")
    var timeout: Int = 30

    @Option(name: [.customShort("o"), .long], help: "How to print: table or json.")
    var output: OutputFormat = .table

    func validate() throws {
        guard (1...3600).contains(timeout) else { throw ValidationError("--timeout is from 1 to 3600 seconds") }
    }

    func client() throws(CommandFailure) -> ClusterClient { try client(of: urlsOrLogin) }

    /// A client for each node by itself: those of `--url`, else of `AMAS_NODES`, else wherever the cluster is.
    func nodes() throws(CommandFailure) -> NodeClients {
        let named = Self.list(url ?? ProcessInfo.processInfo.environment["AMAS_NODES"])
        let urls = named.isEmpty ? urlsOrLogin : named
        guard !urls.isEmpty else {
            throw CommandFailure(code: .usage, message: "name the nodes with --url or AMAS_NODES")
        }
        return NodeClients(clients: try urls.map { url throws(CommandFailure) in (url, try client(of: [url])) })
    }

    private var urlsOrLogin: [String] { urls.isEmpty ? LoginFile.standard?.read()?.urls ?? [] : urls }

    private func client(of urls: [String]) throws(CommandFailure) -> ClusterClient {
        let login = LoginFile.standard?.read()
        if let key = try key() {
            return try ClusterClient(urls: urls, credential: .key(key), timeout: .seconds(timeout))
        }
        // Tokens go to the cluster that gave them, whatever else a command is pointed at.
        var credential = ClientCredential.anonymous
        if let login, login.covers(urls), let file = LoginFile.standard { credential = .login(file) }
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

    private static func list(_ text: String?) -> [String] { (text ?? "").split(separator: ",").map { String($0) } }

    private func key() throws(CommandFailure) -> Secret? {
        var token = ProcessInfo.processInfo.environment["AMAS_TOKEN"]
        if let tokenFile {
            guard let text = try? String(contentsOfFile: tokenFile, encoding: .utf8) else {
                throw CommandFailure(code: .usage, message: "cannot read the key in \(tokenFile)")
            }
            token = text.trimmed
        }
        return token.flatMap { $0.isEmpty ? nil : Secret($0) }
    }
}

extension String {
    /// As one segment of a path or one value of a query: everything but RFC 3986's unreserved characters escaped.
    var percentEncoded: String { PercentEncoding.encode(self) }
}
