import Bolt
import Egress
import TextEncoding

/// The settings under `neo4j`.
struct GraphSettings: SettingGroup {
    static let all: [Setting] = [
        Setting(
            key: "neo4j.url", kind: .text, standard: "",
            meaning: "Neo4j server for graph analytics: bolt://host:7687, or bolt+s:// with TLS; "
                + "neo4j:// or neo4j+s:// for a cluster. Needs postgres.url. "
                + "Empty: PostgreSQL responds to all graph queries."),
        Setting(
            key: "neo4j.user", kind: .text, standard: "neo4j",
            meaning: "Neo4j user. Without a password the node does not authenticate."),
        Setting(key: "neo4j.password_file", kind: .text, standard: "", meaning: "File that contains its password."),
        Setting(
            key: "neo4j.password", kind: .secretText, standard: "",
            meaning: "The password itself, instead of neo4j.password_file."),
        Setting(
            key: "neo4j.database", kind: .text, standard: "",
            meaning: "Neo4j database. Each cluster needs its own. Empty: the user's home database."),
        Setting(
            key: "neo4j.ca_file", kind: .text, standard: "",
            meaning: "Certificates (PEM) to trust for bolt+s://. Empty: those of the system."),
    ]

    private static let defaultPort: UInt16 = 7687
    private static let schemes = ["bolt": "http", "bolt+s": "https", "neo4j": "http", "neo4j+s": "https"]

    /// The server as the egress policy knows it; the scheme only says whether it uses TLS. Nil without Neo4j.
    private(set) var endpoint: Endpoint?
    let passwordFile: String
    private let usesRouting: Bool
    private let user: String
    private var password: Secret
    private let database: String
    private let authoritiesFile: String

    init(_ reader: inout SettingReader, files: SettingFiles) {
        let url = reader.text("neo4j.url")
        usesRouting = url.hasPrefix("neo4j")
        (user, database) = (reader.text("neo4j.user"), reader.text("neo4j.database"))
        (passwordFile, authoritiesFile) = (reader.text("neo4j.password_file"), reader.text("neo4j.ca_file"))
        password = Secret(reader.text("neo4j.password"))
        if url.isEmpty { return }
        endpoint = Self.endpoint(url)
        if endpoint == nil {
            reader.report(
                "neo4j.url", "must be bolt[+s]://host:port or neo4j[+s]://host:port, without credentials or a path")
        }
        if !passwordFile.isEmpty {
            if !password.isEmpty { reader.report("neo4j.password", "conflicts with neo4j.password_file") }
            password = Secret(files.read(passwordFile)?.trimmed ?? "")
            if password.isEmpty { reader.report("neo4j.password_file", "is empty or cannot be read: \(passwordFile)") }
        }
        guard !authoritiesFile.isEmpty else { return }
        if endpoint?.scheme == .http { reader.report("neo4j.ca_file", "needs a bolt+s:// or neo4j+s:// URL") }
        if files.read(authoritiesFile) == nil { reader.report("neo4j.ca_file", "cannot be read: \(authoritiesFile)") }
    }

    private static func endpoint(_ url: String) -> Endpoint? {
        let parts = url.split(separator: "://", maxSplits: 1)
        guard parts.count == 2, let scheme = schemes[String(parts[0])],
            let parsed = try? EgressURL("\(scheme)://\(parts[1])"), parsed.pathAndQuery == "/"
        else { return nil }
        let hasPort = parts[1].reversed().prefix { $0 != "]" }.contains(":")
        let endpoint = parsed.endpoint
        return Endpoint(scheme: endpoint.scheme, host: endpoint.host, port: hasPort ? endpoint.port : defaultPort)
    }

    var bolt: BoltConfiguration? {
        guard let endpoint else { return nil }
        var bolt = BoltConfiguration(host: "\(endpoint.host)".filter { !"[]".contains($0) }, port: Int(endpoint.port))
        bolt.usesTLS = endpoint.scheme == .https
        bolt.usesRouting = usesRouting
        bolt.authoritiesFile = authoritiesFile.isEmpty ? nil : authoritiesFile
        (bolt.user, bolt.password) = (password.isEmpty ? "" : user, password.reveal())
        bolt.database = database.isEmpty ? nil : database
        return bolt
    }

    var secretFiles: [String] { passwordFile.isEmpty ? [] : [passwordFile] }
    var endpoints: [Endpoint] { endpoint.map { [$0] } ?? [] }
}
