import AgentRuntime
import FoundationEssentials
import Glibc
import Node

/// Where a running `amas dev` can be reached.
struct DevNode: Codable, Sendable {
    var url: String
    var keyFile: String
    /// The directory that its agents may read, without symbolic links.
    var workspace: String
}

/// The file through which other commands of the same user find `amas dev`.
///
/// The node holds a lock on it. An unlocked file is ignored: another program may be listening on that port now, and
/// must not receive the key.
struct DevNodeFile {
    let path: String

    /// Nil without a home directory.
    static var current: DevNodeFile? {
        UserDirectory.configuration.map { DevNodeFile(path: "\($0)/dev.json") }
    }

    func runningNode() -> DevNode? {
        guard FileLock.isHeld(path), let bytes = try? DurableFile.read(path) else { return nil }
        return try? AgentJSON.decode(DevNode.self, from: bytes)
    }

    /// - Returns: the lock to keep while the node runs; nil if another node holds it or the file cannot be written.
    func publish(_ node: DevNode) -> FileLock? {
        guard (try? UserDirectory.create(URL(filePath: path).deletingLastPathComponent().path)) != nil,
            let bytes = try? AgentJSON.encode(node), let lock = try? FileLock.acquire(path),
            ftruncate(lock.descriptor, 0) == 0, Terminal.write(bytes, to: lock.descriptor)
        else { return nil }
        return lock
    }
}
