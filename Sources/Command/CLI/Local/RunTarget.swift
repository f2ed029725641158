import FoundationEssentials
import Node

/// The target of `amas run`, as this machine sees it.
struct RunTarget: Sendable {
    private let text: String?
    /// Nil for a URL, a host name or no target.
    private let path: String?
    /// For a node of its own: the current directory, and the target's directory if that is elsewhere.
    let workspaceRoots: [String]

    init(_ text: String?, taskType: String) throws(CommandFailure) {
        self.text = text
        let current = try LocalPath.resolve(".")
        guard let text, !Self.isURL(text), !LocalNode.takesHostNames(taskType) else {
            (path, workspaceRoots) = (nil, [current])
            return
        }
        let path = try LocalPath.resolve(text)
        self.path = path
        workspaceRoots = LocalPath.isInside(current, path) ? [current] : [LocalPath.directory(of: path), current]
    }

    static func isURL(_ text: String) -> Bool { text.contains("://") }

    func isReadable(in workspace: String) -> Bool { path.map { LocalPath.isInside(workspace, $0) } ?? true }

    /// The task's `target` on a node whose first workspace root is `root`.
    func name(relativeTo root: String) -> String? {
        guard let path else { return text }
        return path == root ? "." : String(path.dropFirst(root == "/" ? 1 : root.count + 1))
    }
}
