public import AnalysisKit
import Glibc

/// The folders that agents may read, and the only way to a path inside them.
///
/// Paths that clients write are relative to the first root; `.` is that root. An absolute path is taken where it lies
/// in one of the roots. Symbolic links are resolved first, so what counts is where a path really leads.
public struct Workspace: Sendable, Hashable {
    /// Real, absolute paths without a slash at the end.
    public private(set) var roots: [String]
    /// Roots that are open although they lie in a closed directory.
    private var fetched: [String] = []
    /// Real paths in the roots that nobody gets to.
    private let closed: [String]
    /// What a `PathResolver` has found, by absolute path.
    var realPaths: [String: RealPath] = [:]

    /// Resolves and checks the roots; does a few system calls.
    /// - Parameter closed: files and folders that agents never read, such as those with the node's own secrets. One that
    ///   holds a whole root closes nothing.
    /// - Throws: `badRoot` for a root that is no folder or does not exist, or where none is given.
    public init(roots: [String], closed: [String] = []) throws(AgentError) {
        guard !roots.isEmpty else { throw .badRoot(path: "", reason: "no root is configured") }
        var resolved: [String] = []
        for root in roots {
            guard let real = Self.realPath(root) else { throw .badRoot(path: root, reason: SystemError.last) }
            var status = stat()
            guard stat(real, &status) == 0, status.st_mode & S_IFMT == S_IFDIR else {
                throw .badRoot(path: root, reason: "is not a directory")
            }
            guard access(real, R_OK | X_OK) == 0 else { throw .badRoot(path: root, reason: SystemError.last) }
            resolved.append(real)
        }
        self.roots = resolved
        self.closed = closed.compactMap(Self.realPath).filter { path in
            !resolved.contains { Self.holds(path, $0) }
        }
    }

    public func adding(_ fetched: FetchedRoots) -> Workspace {
        var workspace = self
        let first = fetched.target.map { [$0] } ?? []
        (workspace.fetched, workspace.roots) = (first + fetched.parameters, first + roots + fetched.parameters)
        return workspace
    }

    /// Where `target` really leads.
    ///
    /// What is opened later is checked again (`SourceReader`), so a link that is swapped in between gains nothing.
    /// - Throws: `outsideWorkspace`, `targetNotFound`, `unreadable`; each names the path as it was written.
    public func resolve(_ target: String) throws(AgentError) -> WorkspacePath {
        guard !target.isEmpty, !target.utf8.contains(0) else { throw .targetNotFound(path: target) }
        let written = joined(target)
        // Asked before the file system, so that an answer never tells what exists outside.
        guard let plain = Self.withoutDots(written), root(of: plain) != nil || target.hasPrefix("/") else {
            throw .outsideWorkspace(path: target)
        }
        let real: String
        switch realPaths[written] ?? RealPath(of: written) {
        case .found(let path, _): real = path
        case .failed(let error):
            guard root(of: plain) != nil else { throw .outsideWorkspace(path: target) }
            if error == ENOENT || error == ENOTDIR { throw .targetNotFound(path: target) }
            throw .unreadable(path: target, reason: SystemError.message(error))
        }
        guard let root = root(of: real) else { throw .outsideWorkspace(path: target) }
        return WorkspacePath(root: root, real: real, isInFirstRoot: root == roots[0])
    }

    private func joined(_ target: String) -> String { target.hasPrefix("/") ? target : roots[0] + "/" + target }

    /// What `resolve` passes to the file system; nil for a URL, and for what it rejects without asking.
    func absolutePath(of target: String) -> String? {
        guard !target.isEmpty, !target.utf8.contains(0), !ByteSearch.contains("://", in: Array(target.utf8)),
            let plain = Self.withoutDots(joined(target)), root(of: plain) != nil || target.hasPrefix("/")
        else { return nil }
        return joined(target)
    }

    /// The result of `PathResolver.prepare` for a target that lies in the workspace. Never blocks.
    public func prepared(_ target: String) -> RealPath? {
        guard let found = realPaths[joined(target)], case .found(let real, _) = found, root(of: real) != nil else {
            return nil
        }
        return found
    }

    /// The root that holds a real path.
    func root(of real: String) -> String? {
        if let root = fetched.first(where: { Self.holds($0, real) }) { return root }
        return closed.contains { Self.holds($0, real) } ? nil : roots.first { Self.holds($0, real) }
    }

    static func holds(_ folder: String, _ path: String) -> Bool {
        path == folder || folder == "/" || path.hasPrefix(folder + "/")
    }

    /// An absolute path with `.` and `..` taken out of its text, or nil where `..` climbs above `/`.
    private static func withoutDots(_ path: String) -> String? {
        var parts: [Substring] = []
        for part in path.split(separator: "/") where part != "." {
            if part == ".." {
                guard parts.popLast() != nil else { return nil }
            } else {
                parts.append(part)
            }
        }
        return "/" + parts.joined(separator: "/")
    }

    static func realPath(_ path: String) -> String? {
        guard let resolved = realpath(path, nil) else { return nil }
        defer { free(resolved) }
        return String(cString: resolved)
    }
}

/// A path that was found to lie inside a workspace root.
public struct WorkspacePath: Sendable, Hashable {
    /// The root, real and absolute.
    public let root: String
    /// The path, real and absolute.
    public let real: String
    public let isInFirstRoot: Bool

    public init(root: String, real: String, isInFirstRoot: Bool) {
        self.root = root
        self.real = real
        self.isInFirstRoot = isInFirstRoot
    }

    /// The path as a `target` would name it: relative in the first root, absolute in another.
    public var shown: String {
        guard isInFirstRoot else { return real }
        guard real != root else { return "." }
        return String(real.dropFirst(root == "/" ? 1 : root.count + 1))
    }

    /// The shown path of something below this one.
    public func shown(below name: String) -> String {
        shown == "." ? name : "\(shown)/\(name)"
    }
}

/// The operating system's words for an error number.
public enum SystemError {
    public static var last: String { message(errno) }

    static func message(_ number: Int32) -> String {
        // Since 2.32 glibc keeps the text of `strerror` per thread.
        String(cString: strerror(number))
    }
}
