import Glibc
import Synchronization
import Threads

/// What the file system says about a path.
public enum RealPath: Sendable, Hashable {
    /// `fileBytes` is nil for a directory.
    case found(String, fileBytes: UInt64?)
    case failed(errno: Int32)

    /// Blocks, on a hung mount for ever.
    public init(of path: String) {
        var status: stat = stat()
        let resolved: UnsafeMutablePointer<CChar>? = realpath(path, nil)
        defer { free(resolved) }
        guard let resolved, lstat(resolved, &status) == 0 else {
            self = .failed(errno: errno)
            return
        }
        let isDirectory: Bool = status.st_mode & S_IFMT == S_IFDIR
        self = .found(String(cString: resolved), fileBytes: isDirectory ? nil : UInt64(clamping: status.st_size))
    }
}

/// Resolves targets on its own threads, so that a slow or hung mount delays only the callers that name a path.
public final class PathResolver: Sendable {
    private static let cacheEntries: Int = 1_024

    private let threads: BlockingThreads = BlockingThreads(name: "amas-paths", threads: 8, waiting: 4_096)
    private let cache: Mutex<[String: (path: RealPath, until: ContinuousClock.Instant)]> = Mutex([:])
    private let cacheLifetime: Duration
    private let timeout: Duration
    private let resolve: @Sendable (String) -> RealPath

    /// - Parameter cacheLifetime: of paths that exist. Whatever a tool opens is checked again.
    public init(
        cacheLifetime: Duration = .zero, timeout: Duration = .seconds(5),
        resolve: @escaping @Sendable (String) -> RealPath = RealPath.init(of:)
    ) {
        (self.cacheLifetime, self.timeout, self.resolve) = (cacheLifetime, timeout, resolve)
    }

    /// The workspace, which now resolves this target without a system call. Nil if the file system does not respond in time.
    public func prepare(_ workspace: Workspace, for target: String?) async -> Workspace? {
        guard let target, let path = workspace.absolutePath(of: target) else { return workspace }
        guard let real = await realPath(path) else { return nil }
        var prepared: Workspace = workspace
        prepared.realPaths[path] = real
        return prepared
    }

    private func realPath(_ path: String) async -> RealPath? {
        if let known = cache.withLock({ $0[path] }), known.until > .now { return known.path }
        let (results, continuation) = AsyncStream<RealPath>.makeStream()
        threads.enqueue { [resolve] mayRun in
            if mayRun { continuation.yield(resolve(path)) }
            continuation.finish()
        }
        let timer: Task<Void, Never> = Task { [timeout] in
            if (try? await Task.sleep(for: timeout)) != nil { continuation.finish() }
        }
        defer { timer.cancel() }
        for await real in results {
            guard case .found = real, cacheLifetime > .zero else { return real }
            cache.withLock { cache in
                if cache.count >= Self.cacheEntries { cache.removeAll() }
                cache[path] = (real, .now + cacheLifetime)
            }
            return real
        }
        return nil
    }
}
