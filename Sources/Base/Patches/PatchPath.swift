/// The rules for the paths in a patch. They work on bytes, because a slash can be part of a larger `Character`.
public enum PatchPath {
    private static let longestPathBytes = 1_024
    private static let longestNameBytes = 255
    private static let repositoryDirectories: Set<String> = [".git", "git~1", ".hg", ".svn", ".amas"]
    private static let ciPrefixes = [
        ".github", ".gitea", ".forgejo", ".gitlab", ".circleci", ".buildkite", ".woodpecker", ".drone", ".travis",
        ".teamcity", ".tekton", ".cirrus", ".husky", ".pre-commit", ".ci", "jenkinsfile", "azure-pipelines",
        "bitbucket-pipelines", "cloudbuild.", "buildspec.", "appveyor.", "action.y", "codeowners",
    ]

    public static func components(_ path: String) -> [String] {
        path.utf8.split(separator: UInt8(ascii: "/")).map { String(decoding: $0, as: UTF8.self) }.filter { $0 != "." }
    }

    /// The path without `.` and repeated slashes.
    /// - Throws: if it can lead out of its root, or into a repository's own data.
    public static func normalized(_ path: String) throws(PatchError) -> String {
        let hasControls = path.unicodeScalars.contains { [.control, .format].contains($0.properties.generalCategory) }
        guard !hasControls, !path.utf8.contains(where: "\\\"".utf8.contains) else {
            throw PatchError("a path cannot contain control characters, backslashes or double quotes")
        }
        let names = components(path)
        guard path.utf8.count <= longestPathBytes, names.allSatisfy({ $0.utf8.count <= longestNameBytes }) else {
            throw PatchError("the path is too long")
        }
        guard path.utf8.first != UInt8(ascii: "/"), !names.contains(".."), !names.isEmpty else {
            throw PatchError("'\(path)' is not a relative path inside the target")
        }
        guard !names.contains(where: isRepositoryData) else { throw PatchError("'\(path)' is repository metadata") }
        return names.joined(separator: "/")
    }

    /// Some file systems ignore case, trailing dots and spaces, and what follows a colon.
    public static func isRepositoryData(_ name: String) -> Bool {
        var name = name.lowercased().prefix { $0 != ":" }
        while name.last == "." || name.last == " " { name.removeLast() }
        return repositoryDirectories.contains(String(name))
    }

    /// Whether the file configures continuous integration, which may run it with secrets before anyone has merged it.
    public static func isCIFile(_ path: String) -> Bool {
        components(path.lowercased()).contains { name in name == "ci" || ciPrefixes.contains(where: name.hasPrefix) }
    }
}
