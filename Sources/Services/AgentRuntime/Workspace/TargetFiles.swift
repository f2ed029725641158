import AnalysisKit

/// The files that findings point to, as seen from the target's root. For a single file, the root is its directory.
///
/// Blocks: for tool threads.
struct TargetFiles {
    private let tree: SourceTree?
    private let workspace: Workspace
    private let limits: Limits
    /// The root as the workspace shows it and as the task wrote it, each empty or with a trailing slash. There is none
    /// for archives, URLs and inline input.
    private var roots: [String] = []
    /// The size of the target, if it is a single file.
    private(set) var fileSize: Int?

    init(_ target: String?, tree: SourceTree?, workspace: Workspace, limits: Limits) {
        self.tree = tree
        self.workspace = workspace
        self.limits = limits
        guard let target, tree == nil || tree?.path != nil, let opened = try? workspace.open(target) else { return }
        let isFile: Bool = opened.kind == .file
        if isFile { fileSize = opened.size }
        roots = [opened.path.shown, target].map { SourceTree.prefix(of: $0, isFile: isFile) }
    }

    /// What the paths of the target's files start with.
    var prefix: String { roots.first ?? tree?.wrapper ?? "" }

    func relativePath(_ path: String) -> String {
        guard !path.contains("://") else { return path }
        // A finding about the target as a whole.
        if fileSize == nil, path == tree?.name, tree?.files.first?.path != path { return "." }
        let parts: [Substring] = Self.components(path)
        let candidates: [[Substring]] = (roots.isEmpty ? [prefix] : roots).map { root in
            let base: [Substring] = Self.components(root)
            let common: Int = zip(base, parts).prefix { $0 == $1 }.count
            return [Substring](repeating: "..", count: base.count - common) + parts[common...]
        }
        let shortest: [Substring] = candidates.min { $0.count < $1.count } ?? parts
        return shortest.isEmpty ? "." : shortest.joined(separator: "/")
    }

    /// The files of the tree that was read, by path.
    func files(where isWanted: (String) -> Bool) -> [String: SourceFile] {
        Dictionary((tree?.files ?? []).filter { isWanted($0.path) }.map { ($0.path, $0) }) { first, _ in first }
    }

    /// A file that a tool read without the tree; nil where it is binary or too large.
    func read(_ path: String) -> SourceFile? {
        guard !roots.isEmpty, let bytes = try? workspace.read(path, limit: limits.fileBytes),
            let text = TextContent.decode(bytes)
        else { return nil }
        return SourceFile(path: path, bytes: text, language: .text, relativePath: relativePath(path))
    }

    var ignoreFile: IgnoreFile {
        let path: String = prefix + IgnoreFile.name
        return IgnoreFile((tree?.files.first { $0.path == path } ?? read(path))?.bytes ?? [])
    }

    private static func components(_ path: String) -> [Substring] { path.split(separator: "/").filter { $0 != "." } }
}
