public import AnalysisKit

/// A command that the operator has declared. A model can only choose it by name.
public struct SandboxCommand: Sendable {
    public enum Output: String, Sendable, Codable {
        case sarif
        /// `FILE:LINE:COLUMN: SEVERITY: MESSAGE [RULE]`
        case gcc
        case tests
        case text
    }

    /// This argument stands for the paths of the input's files in `languages`.
    public static let filesArgument = "{files}"

    public let name: String
    public let arguments: [String]
    public let output: Output
    /// The command runs only if the input has a file in one of these. Empty for any input.
    public var languages: [Language] = []
    /// The endings of files in those languages that the command cannot read.
    var excludedSuffixes: [String] = []
    /// Empty for the default: linters run for the code and security agents, and any agent's model may call any command.
    public var agents: [AgentID] = []
    /// Paths of the node that the command may read, besides the system's programs and libraries.
    public var mounts: [String] = []
    public var environment: [String: String] = [:]
    /// Where the copy of the input is. Mounts can lie inside it.
    public var directory = Sandbox.workingDirectory

    public init(name: String, arguments: [String], output: Output) {
        self.name = name
        self.arguments = arguments
        self.output = output
    }

    var isLinter: Bool { output == .sarif || output == .gcc }

    /// Nil if the input has nothing for this command.
    func arguments(for paths: [String: [String]]) -> [String]? {
        let all = languages.isEmpty ? paths.values.flatMap(\.self) : languages.flatMap { paths["\($0)"] ?? [] }
        let files = all.filter { !excludedSuffixes.contains(where: $0.hasSuffix) }
        guard !files.isEmpty else { return nil }
        // The prefix keeps a file name from being read as an option.
        return arguments.flatMap { $0 == Self.filesArgument ? files.sorted().map { "./" + $0 } : [$0] }
    }
}
