public import Egress
import Glibc

/// An MCP server that each node starts as a process. Only the configuration can define one.
public struct StdioServer: Sendable {
    public let name: String
    public let command: String
    public let arguments: [String]
    public let environment: [String: String]
    /// The variables whose values were read from files.
    public let secretEnvironment: [String: Secret]

    public init(
        name: String, command: String, arguments: [String], environment: [String: String],
        secretEnvironment: [String: Secret]
    ) {
        (self.name, self.command, self.arguments, self.environment) = (name, command, arguments, environment)
        self.secretEnvironment = secretEnvironment
    }

    var secrets: [Secret] { Array(secretEnvironment.values) }

    /// The node's own environment may hold secrets, so the process inherits only these variables.
    var variables: [String] {
        var variables: [String: String] = [:]
        for name in ["PATH", "HOME", "LANG", "TMPDIR"] { variables[name] = getenv(name).map { String(cString: $0) } }
        return variables.merging(environment) { $1 }.merging(secretEnvironment.mapValues { $0.reveal() }) { $1 }
            .map { "\($0.key)=\($0.value)" }
    }
}
