import AgentRuntime
import AnalysisKit

extension SourceTree {
    static let manifests: Set<Substring> = [
        "Package.swift", "package.json", "pyproject.toml", "setup.py", "setup.cfg", "go.mod", "Cargo.toml", "pom.xml",
        "build.gradle", "build.gradle.kts", "composer.json", "Gemfile",
    ]

    /// What the paths of files begin with that lie in the target; beside it, where it is a file.
    var folderPrefix: String {
        guard let path else { return wrapper }
        let folder = isFile ? path.shown.split(separator: "/").dropLast().joined(separator: "/") : path.shown
        return folder == "." || folder.isEmpty ? "" : folder + "/"
    }

    var isFile: Bool { path != nil && files.first?.path == path?.shown }

    /// The files that lie in the target itself, not in its folders.
    var topFiles: [SourceFile] {
        let prefix = folderPrefix
        return files.filter { $0.path.hasPrefix(prefix) && !$0.path.dropFirst(prefix.count).contains("/") }
    }

    /// The file that makes the target a project of its own; nil for a part of one.
    var manifest: SourceFile? { topFiles.first { Self.manifests.contains($0.fileName) } }
}
