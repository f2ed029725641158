import Egress
import FoundationEssentials
import JSON
import Node

/// Rewrites the paths of a SARIF log to start at the repository's root, against which GitHub resolves them.
/// The client does this, because a node sees only an upload or its own workspace.
struct SARIFPaths: Sendable {
    /// Both are absolute paths, as percent-encoded segments.
    private let base: [String]
    private let root: [String]

    /// Outside a repository, paths start in the current directory if that contains the target.
    /// - Parameters:
    ///   - target: the analysed file or directory on this machine.
    ///   - workspace: the directory in which the node's paths start; nil for an upload.
    init(target: String, workspace: String? = nil) throws(CommandFailure) {
        let directory = LocalPath.directory(of: try LocalPath.resolve(target))
        let current = try LocalPath.resolve(".")
        let fallback = LocalPath.isInside(current, directory) ? current : directory
        base = Self.segments(of: workspace ?? directory)
        root = Self.segments(of: Self.repository(containing: directory) ?? fallback)
    }

    var changesPaths: Bool { base != root }

    func rewritten(_ value: JSONValue) -> JSONValue {
        if let elements = value.arrayValue { return .array(elements.map(rewritten)) }
        guard var members = value.objectValue else { return value }
        guard let uri = members["uri"]?.stringValue else { return JSONValue(members: members.mapValues(rewritten)) }
        members["uri"] = .string(rebased(uri))
        return JSONValue(members: members)
    }

    private func rebased(_ uri: String) -> String {
        let absolute = base + uri.split(separator: "/").filter { $0 != "." }.map { String($0) }
        guard !RunTarget.isURL(uri), absolute.starts(with: root) else { return uri }
        return absolute == root ? "." : absolute.dropFirst(root.count).joined(separator: "/")
    }

    private static func segments(of path: String) -> [String] {
        path.split(separator: "/").map { PercentEncoding.encode(String($0)) }
    }

    /// In a worktree or a submodule, `.git` is a file.
    private static func repository(containing directory: String) -> String? {
        let names = directory.split(separator: "/")
        let ancestors: [String] = (0...names.count).map { "/" + names.dropLast($0).joined(separator: "/") }
        return ancestors.first { FileManager.default.fileExists(atPath: $0 + "/.git") }
    }
}
