import AgentRuntime
import AnalysisKit
import TextEncoding

/// Names the program that a Dockerfile builds.
struct ProjectNames {
    private static let manifestNames = [
        "package.json", "pyproject.toml", "Cargo.toml", "go.mod", "composer.json", "setup.cfg",
    ]
    /// Words that describe the layout of a repository or a kind of build, and not a program.
    private static let genericWords: Set<Substring> = [
        "docker", "dockerfile", "dockerfiles", "container", "containers", "containerfile", "podman", "oci", "image",
        "images", "build", "deploy", "deployment", "deployments", "infra", "infrastructure", "ops", "devops", "k8s",
        "kubernetes", "compose", "package", "packages", "packaging", "pkg", "contrib", "scripts", "tools", "config",
        "etc", "misc", "extras", "support", "hack", "dist", "release", "prod", "production", "staging", "src", "source",
        "cmd", "app", "apps", "services", "alpine", "debian", "ubuntu", "linux", "amd64", "arm64", "target", "input",
        "workspace", "repo", "github",
    ]

    private let sources: Sources
    private var manifests: [String: SourceFile] = [:]

    init(_ sources: Sources) {
        self.sources = sources
        for file in sources.files where Self.manifestNames.contains(where: { file.path.hasSuffix($0) }) {
            manifests[file.path] = file
        }
    }

    /// The name in the nearest package manifest, or else that of the nearest directory with a specific name.
    /// - Parameter isQualified: adds the rest of the path, to distinguish several programs of one project.
    func name(of dockerfile: SourceFile, isQualified: Bool) -> String? {
        let prefix = sources.tree.rootPrefix
        let parts = dockerfile.path.dropFirst(prefix.count).split(separator: "/")
        func qualified(_ name: Substring, by rest: ArraySlice<Substring>) -> String {
            ([name] + (isQualified ? rest.flatMap(Self.specificWords) : [])).joined(separator: "-")
        }
        for depth in parts.indices.reversed() {
            let directory = prefix + parts[..<depth].map { "\($0)/" }.joined()
            let names = Self.manifestNames.compactMap { manifests[directory + $0] }.compactMap(packageName)
            if let name = names.first { return qualified(name, by: parts[depth...]) }
        }
        let root = prefix.isEmpty ? sources.tree.path?.root ?? "" : prefix
        let directories = Array(root.split(separator: "/").suffix(1)) + Array(parts.dropLast())
        return directories.last { !Self.specificWords($0).isEmpty }.map { qualified($0, by: parts.suffix(1)) }
    }

    private static func specificWords(_ name: Substring) -> [Substring] {
        let words = name.lowercased().split { !$0.isLetter && !$0.isNumber }
        return words.filter { !genericWords.contains($0) && $0.contains(where: \.isLetter) }
    }

    /// The declared name without its scope, or a Go module's name without its major version.
    private func packageName(in file: SourceFile) -> Substring? {
        declaredName(in: file)?.split(separator: "/").last { !($0.hasPrefix("v") && Int($0.dropFirst()) != nil) }
    }

    private func declaredName(in file: SourceFile) -> String? {
        if file.language == .json {
            let documents = try? DocumentNode.read(file.bytes, named: file.path, limits: sources.limits)
            return documents?.first?["name"]?.string
        }
        var isInPackage = false
        for line in String(decoding: file.bytes, as: UTF8.self).split(whereSeparator: \.isNewline) {
            if line.hasPrefix("[") {
                isInPackage = ["[package]", "[project]", "[tool.poetry]", "[metadata]"].contains(line.trimmed)
            }
            let words = line.split { $0.isWhitespace || "=\"'".contains($0) }
            guard words.count > 1 else { continue }
            let isName = file.path.hasSuffix(".mod") ? words[0] == "module" : isInPackage && words[0] == "name"
            if isName { return String(words[1]) }
        }
        return nil
    }
}
