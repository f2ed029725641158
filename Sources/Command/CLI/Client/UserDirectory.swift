import FoundationEssentials
import Node

/// The user's directories for AMAS, by the XDG Base Directory Specification. Each is nil without a home directory.
enum UserDirectory {
    static var configuration: String? { path(variable: "XDG_CONFIG_HOME", inHome: ".config") }
    static var data: String? { path(variable: "XDG_DATA_HOME", inHome: ".local/share") }

    /// Creates an absolute path's missing directories, readable by their owner only.
    static func create(_ path: String) throws(FileError) {
        let parts = path.split(separator: "/")
        for last in parts.indices { try DurableFile.makeDirectory("/" + parts[...last].joined(separator: "/")) }
    }

    private static func path(variable: String, inHome: String) -> String? {
        let environment = ProcessInfo.processInfo.environment
        let base = environment[variable].flatMap { $0.hasPrefix("/") ? $0 : nil }
        return (base ?? environment["HOME"].map { "\($0)/\(inHome)" }).map { "\($0)/amas" }
    }
}
