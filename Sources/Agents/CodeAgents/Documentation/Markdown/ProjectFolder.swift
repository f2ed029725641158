import AgentRuntime
import AnalysisKit

/// The folder that the documents of a project speak of, and what there is in it.
struct ProjectFolder {
    private let workspace: Workspace
    /// The project's root: that of the git work tree, or else the nearest directory that looks like one. Links do not
    /// lead higher.
    let top: String
    /// The folder that is examined, or that of the file.
    let target: String

    /// Nil for code that came with the task.
    init?(_ tree: SourceTree) {
        guard let path = tree.path, let workspace = try? Workspace(roots: [path.root]) else { return nil }
        self.workspace = workspace
        let isFile = tree.files.count == 1 && tree.files[0].path == path.shown
        let target = isFile ? Self.folder(of: path.real) : path.real
        self.target = target
        top =
            GitLog.workTree(of: WorkspacePath(root: path.root, real: target, isInFirstRoot: path.isInFirstRoot))
            ?? Self.root(around: target, below: path.root, in: workspace)
    }

    private static let rootMarkers = SourceTree.manifests.map(String.init) + ["LICENSE", "LICENSE.md", "LICENSE.txt"]

    /// The nearest directory with a manifest or licence, else with a README, else the target's parent.
    private static func root(around target: String, below root: String, in workspace: Workspace) -> String {
        let directories = directories(from: target, to: root)
        func nearest(with names: [String]) -> String? {
            directories.first { directory in names.contains { (try? workspace.resolve("\(directory)/\($0)")) != nil } }
        }
        return nearest(with: rootMarkers) ?? nearest(with: ["README.md"]) ?? directories.prefix(2).last ?? target
    }

    /// The target and the directories above it, up to the project's root.
    var directories: [String] { Self.directories(from: target, to: top) }

    /// A directory and those above it, nearest first, up to and including `top`.
    static func directories(from start: String, to top: String) -> [String] {
        var directories = [start]
        while let last = directories.last, last.utf8.count > top.utf8.count { directories.append(folder(of: last)) }
        return directories
    }

    /// The paths that `.gitattributes` keeps out of release archives, if the target may be one.
    private var exportIgnored: [[Substring]] {
        guard presence(of: ".git", from: top) == .absent else { return [] }
        let text = String(decoding: bytes(of: ".gitattributes", from: top, limit: 64 * 1024) ?? [], as: UTF8.self)
        return text.split(whereSeparator: \.isNewline).filter { $0.hasSuffix("export-ignore") }.map { line in
            line.prefix { !$0.isWhitespace }.split(separator: "/")
        }.filter { !$0.isEmpty }
    }

    /// Whether a missing path would lie in a submodule that is not checked out, in what a build writes, or in
    /// what `git archive` leaves out.
    func mayBeFilledLater(_ path: String, from folder: String) -> Bool {
        guard let full = join(folder, path) else { return true }
        let parts = full.dropFirst(top.count).split(separator: "/")
        let outputs: Set<Substring> = ["build", "dist", "target", "node_modules", "_build"]
        if !outputs.isDisjoint(with: parts.dropLast()) { return true }
        if exportIgnored.contains(where: { parts.starts(with: $0) }) { return true }
        let modules = bytes(of: ".gitmodules", from: top, limit: 64 * 1024) ?? []
        return parts.indices.contains { ByteSearch.contains("= \(parts[...$0].joined(separator: "/"))\n", in: modules) }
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
