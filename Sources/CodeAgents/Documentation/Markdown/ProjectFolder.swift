import AgentRuntime
import AnalysisKit

/// The folder that the documents of a project speak of, and what there is in it.
struct ProjectFolder {
    private let workspace: Workspace
    /// The top of the git work tree, or else of the workspace: links do not lead higher.
    let top: String
    /// The folder that is examined, or that of the file.
    let target: String

    /// Nil for code that came with the task.
    init?(_ tree: SourceTree) {
        guard let path = tree.path, let workspace = try? Workspace(roots: [path.root]) else { return nil }
        self.workspace = workspace
        let isFile = tree.files.count == 1 && tree.files[0].path == path.shown
        target = isFile ? Self.folder(of: path.real) : path.real
        top =
            GitLog.workTree(of: WorkspacePath(root: path.root, real: target, isInFirstRoot: path.isInFirstRoot))
            ?? path.root
    }

    enum Presence { case present, absent, unknown }

    /// A path as a report names it, from the top of the file system.
    func absolute(_ shown: String) -> String {
        shown.hasPrefix("/") ? shown : workspace.roots[0] + "/" + shown
    }

    static func folder(of path: String) -> String {
        guard let slash = path.lastIndex(of: "/"), slash != path.startIndex else { return "/" }
        return String(path[..<slash])
    }

    /// Whether a path, read from a folder, names something. What lies above the project is not looked at.
    func presence(of path: String, from folder: String) -> Presence {
        guard let full = join(folder, path) else { return .unknown }
        do throws(AgentError) {
            _ = try workspace.resolve(full)
            return .present
        } catch {
            if case .targetNotFound = error { return .absent }
            return .unknown
        }
    }

    /// The text of a file; nil where it cannot be read or is longer than the limit.
    func bytes(of path: String, from folder: String, limit: Int) -> [UInt8]? {
        join(folder, path).flatMap { try? workspace.read($0, limit: limit) }
    }

    /// An absolute path without `.` and `..`; nil where it leads out of the project.
    func join(_ folder: String, _ path: String) -> String? {
        var parts = path.hasPrefix("/") ? [] : folder.split(separator: "/")
        for part in path.split(separator: "/") where part != "." {
            if part != ".." { parts.append(part) } else if parts.popLast() == nil { return nil }
        }
        let full = "/" + parts.joined(separator: "/")
        return full == top || top == "/" || full.hasPrefix(top + "/") ? full : nil
    }
}
