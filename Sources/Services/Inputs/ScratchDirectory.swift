import AgentRuntime
import AnalysisKit
import ClusterState
import FoundationEssentials
import Glibc

/// Where a node keeps fetched input while a step runs. All functions block.
public struct ScratchDirectory: Sendable {
    /// Shared by the nodes that one user runs on a machine. Agents must not read it as part of a workspace.
    public let parent: String
    private let path: String

    /// - Parameters:
    ///   - base: an existing directory.
    ///   - node: tells this node from others on the machine, and is the same after a restart.
    public init(in base: String, node: String) {
        var digest = StreamDigest()
        digest.update(Array(node.utf8))
        parent = "\(base)/amas-inputs-\(geteuid())"
        path = "\(parent)/\(digest.text.prefix(16))"
    }

    /// Removes what this node has left there, and creates the parent if it can.
    public func clear() {
        guard (try? Self.ensurePrivate(parent)) != nil else { return }
        Self.remove(path)
    }

    /// The real path of a new, empty directory.
    func newDirectory() throws(AgentError) -> String {
        let directory = "\(path)/\(UUID().uuidString)"
        for level in [parent, path, directory] { try Self.ensurePrivate(level) }
        guard let real = realpath(directory, nil) else { throw .scratchUnusable(reason: SystemError.last) }
        defer { free(real) }
        return String(cString: real)
    }

    /// In a shared directory such as /tmp, another user could have created it first.
    static func ensurePrivate(_ directory: String) throws(AgentError) {
        var status = stat()
        guard mkdir(directory, 0o700) == 0 || errno == EEXIST, lstat(directory, &status) == 0 else {
            throw .scratchUnusable(reason: SystemError.last)
        }
        guard status.st_mode & S_IFMT == S_IFDIR, status.st_uid == geteuid(), status.st_mode & 0o077 == 0 else {
            throw .scratchUnusable(reason: "\(directory) is not private to the node's user")
        }
    }

    static func remove(_ path: String) { try? FileManager.default.removeItem(atPath: path) }

    static func append(_ bytes: [UInt8], to path: String) throws(AgentError) {
        let descriptor = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw .scratchUnusable(reason: SystemError.last) }
        defer { close(descriptor) }
        var rest = bytes[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes { write(descriptor, $0.baseAddress, $0.count) }
            guard count > 0 else { throw .scratchUnusable(reason: SystemError.last) }
            rest = rest.dropFirst(count)
        }
    }

    /// The directory in which an archive has all its files, or else `directory` itself.
    static func unwrapped(_ directory: String) -> String {
        var status = stat()
        guard let names = try? FileManager.default.contentsOfDirectory(atPath: directory), names.count == 1,
            lstat("\(directory)/\(names[0])", &status) == 0, status.st_mode & S_IFMT == S_IFDIR
        else { return directory }
        return "\(directory)/\(names[0])"
    }
}
