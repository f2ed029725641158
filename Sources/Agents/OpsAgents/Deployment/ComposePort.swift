import AnalysisKit

/// One entry of a service's `ports`: `127.0.0.1:8080:80/tcp`.
struct ComposePort {
    /// Empty for all addresses of the machine.
    var address: String
    /// Nil where the machine picks one.
    var published: Int?
    /// The first of a range.
    var target: Int
    var networkProtocol: String
    var line: Int

    init?(_ node: DocumentNode) {
        line = node.line
        if let text = node.text {
            let (ports, kind) = ShellVariables.resolved(text).halves(at: "/") ?? (ShellVariables.resolved(text), "tcp")
            let parts = ports.split(separator: ":", omittingEmptySubsequences: false)
            guard let last = parts.last, let target = Self.first(last) else { return nil }
            self.target = target
            networkProtocol = kind
            published = parts.count > 1 ? Self.first(parts[parts.count - 2]) : nil
            address = Self.anyAddress(parts.dropLast(2).joined(separator: ":"))
        } else {
            guard let target = node["target"]?.text.flatMap({ Int($0) }) else { return nil }
            self.target = target
            published = node["published"]?.text.flatMap { Self.first($0[...]) }
            address = Self.anyAddress(node["host_ip"]?.text ?? "")
            networkProtocol = node["protocol"]?.text ?? "tcp"
        }
    }

    private static func anyAddress(_ address: String) -> String {
        ["0.0.0.0", "::", "[::]"].contains(address) ? "" : address
    }

    private static func first(_ range: Substring) -> Int? { Int(range.prefix { $0 != "-" }) }

    var isOnLoopback: Bool { address.hasPrefix("127.") || address == "localhost" || address.contains("::1") }
}
