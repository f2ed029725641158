public import AgentRuntime
import Glibc
import Synchronization
import Threads

/// Measures the files and directories that tasks name. A directory's size is cached, and limited to its first entries.
public final class TargetSizes: Sendable {
    private static let entries: Int = 20_000
    private static let cacheEntries: Int = 1_024
    private static let cacheLifetime = Duration.seconds(60)
    private static let threads = BlockingThreads(name: "amas-sizes", threads: 1, waiting: 16)

    private let workspace: Workspace
    private let paths: PathResolver
    private let cache = Mutex<[String: (bytes: UInt64, until: ContinuousClock.Instant)]>([:])

    public init(_ workspace: Workspace, paths: PathResolver) { (self.workspace, self.paths) = (workspace, paths) }

    /// The workspace in which the target can be validated without blocking; nil if its file system does not respond.
    public func workspace(for target: String) async -> Workspace? { await paths.prepare(workspace, for: target) }

    public func bytes(of target: String) async -> UInt64 {
        guard let workspace = await workspace(for: target) else { return 0 }
        return await bytes(of: target, in: workspace)
    }

    /// 0 for anything that is not in the workspace, and when too many measurements are waiting.
    public func bytes(of target: String, in prepared: Workspace) async -> UInt64 {
        guard case .found(let path, let fileBytes)? = prepared.prepared(target) else { return 0 }
        if let bytes = fileBytes ?? cached(target) { return bytes }
        return await Self.threads.run {
            self.cached(target) ?? self.remember(Self.size(ofDirectory: path), for: target)
        } ?? 0
    }

    private func cached(_ target: String) -> UInt64? {
        cache.withLock { $0[target] }.flatMap { $0.until > .now ? $0.bytes : nil }
    }

    private func remember(_ bytes: UInt64, for target: String) -> UInt64 {
        cache.withLock { cache in
            if cache.count >= Self.cacheEntries { cache.removeAll() }
            cache[target] = (bytes, .now + Self.cacheLifetime)
        }
        return bytes
    }

    /// Without links, hidden entries and `node_modules`.
    private static func size(ofDirectory root: String) -> UInt64 {
        var (pending, left, bytes) = ([root], entries, UInt64(0))
        while left > 0, let path = pending.popLast() {
            guard let directory = opendir(path) else { continue }
            defer { closedir(directory) }
            while left > 0, let entry = readdir(directory) {
                let name = withUnsafeBytes(of: &entry.pointee.d_name) {
                    String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self)
                }
                var status = stat()
                left -= 1
                guard !name.hasPrefix("."), name != "node_modules",
                    fstatat(dirfd(directory), name, &status, AT_SYMLINK_NOFOLLOW) == 0
                else { continue }
                if status.st_mode & S_IFMT == S_IFDIR { pending.append("\(path)/\(name)") }
                if status.st_mode & S_IFMT == S_IFREG { bytes &+= UInt64(clamping: status.st_size) }
            }
        }
        return bytes
    }
}
