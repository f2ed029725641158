import FoundationEssentials

/// A Redis server and the credentials for it. Descriptions and dumps leave out the credentials.
public struct RedisEndpoint: Sendable, Hashable {
    /// A name, or an IP address without brackets.
    public let host: String
    public let port: Int
    public let database: Int
    public let usesTLS: Bool
    let user: String?
    let password: String?

    /// Parses `redis[s]://[[USER]:PASSWORD@]HOST[:PORT][/DATABASE]`. As in `redis-cli`, credentials without a colon are
    /// a password. Errors never quote the URL.
    public init(url: String) throws(RedisError) {
        guard let parts = URLComponents(string: url), parts.query == nil, parts.fragment == nil,
            let host = parts.host, !host.isEmpty
        else {
            throw .invalidConfiguration(
                "the Redis URL must have the form redis://[[USER]:PASSWORD@]HOST[:PORT][/DATABASE]; "
                    + "percent-encode special characters in the password")
        }
        guard let scheme = parts.scheme?.lowercased(), scheme == "redis" || scheme == "rediss" else {
            throw .invalidConfiguration("the Redis URL must start with redis:// or rediss://")
        }
        let port = parts.port ?? 6379
        guard (1...65_535).contains(port) else {
            throw .invalidConfiguration("the port in the Redis URL must be 1 to 65535")
        }
        let path = parts.path.dropFirst()
        guard let database = path.isEmpty ? 0 : UInt16(path) else {
            throw .invalidConfiguration(
                "the path of the Redis URL must be a database number; percent-encode special characters in the password"
            )
        }
        self.host = host.hasPrefix("[") ? String(host.dropFirst().dropLast()) : host
        self.port = port
        self.database = Int(database)
        usesTLS = scheme == "rediss"
        let (user, password) = parts.password == nil ? (nil, parts.user) : (parts.user, parts.password)
        self.user = user?.isEmpty == false ? user : nil
        self.password = password?.isEmpty == false ? password : nil
    }

    /// Masks the password in text that came from the server.
    func redacting(_ text: String) -> String {
        guard let password else { return text }
        return text.split(separator: password, omittingEmptySubsequences: false).joined(separator: "(secret)")
    }
}

extension RedisEndpoint: CustomStringConvertible, CustomDebugStringConvertible, CustomReflectable {
    public var description: String {
        "\(usesTLS ? "rediss" : "redis")://\(host.contains(":") ? "[\(host)]" : host):\(port)/\(database)"
    }
    public var debugDescription: String { description }
    public var customMirror: Mirror { Mirror(self, children: []) }
}
