public import AgentRuntime
public import AnalysisKit
import JSON

/// Reads the manifests and lock files of a target one at a time, and records those that it could not read.
public struct ProjectDependencies {
    private let sources: Sources
    private let workspace: Workspace?
    /// Manifests and lock files that others refer to, by path.
    private var related: [String: SourceFile] = [:]
    private var mavenProperties: [String: [String: String]] = [:]
    private var unreadable: [String] = []
    private var unsupported: [String] = []

    private static let unsupportedNames: Set<Substring> = [
        "Gemfile", "composer.json", "build.gradle", "build.gradle.kts", "packages.config", "pubspec.yaml", "mix.exs",
        "build.sbt", "Podfile", "conanfile.txt", "vcpkg.json", "setup.py", "environment.yml",
    ]

    public init(_ sources: Sources) {
        self.sources = sources
        workspace = sources.tree.path.flatMap { try? Workspace(roots: [$0.root]) }
        let names = Set(Dependency.Ecosystem.allCases.flatMap(LockFile.names) + ["pom.xml"])
        for file in sources.files where names.contains(String(file.fileName)) { related[file.path] = file }
    }

    /// The dependencies that a file declares; empty unless it is a readable manifest.
    /// - Throws: `cancelled`, `deadlineExceeded`.
    public mutating func declared(in file: SourceFile) throws(AgentError) -> [Dependency] {
        if file.role == .product, Self.unsupportedNames.contains(file.fileName) || file.path.hasSuffix(".csproj") {
            unsupported.append(file.path)
        }
        do throws(AgentError) {
            let inherited = file.fileName == "pom.xml" ? inheritedProperties(of: file) : [:]
            return try Manifest.dependencies(in: file, mavenProperties: inherited, interrupt: sources.interrupt)
        } catch {
            try record(error, in: file)
            return []
        }
    }

    /// The dependencies that a lock file records, each version once; nil unless it is a readable lock file.
    public mutating func locked(in file: SourceFile) throws(AgentError) -> [Dependency]? {
        do throws(AgentError) {
            var seen: Set<[String]> = []
            return try LockFile.dependencies(in: file, limits: sources.limits)?
                .sorted { ($0.line, $0.name, $0.requirement) < ($1.line, $1.name, $1.requirement) }
                .filter { seen.insert([$0.name, $0.requirement]).inserted }
        } catch {
            try record(error, in: file)
            return nil
        }
    }

    /// The path of the lock file beside or above a manifest. It may be too large to be read, or outside the target.
    public func lockFile(for manifest: SourceFile, _ ecosystem: Dependency.Ecosystem) -> String? {
        let candidates = manifest.ancestors.flatMap { directory in
            LockFile.names(for: ecosystem).map { directory + $0 }
        }
        return candidates.first { path in
            related[path] != nil || (try? workspace?.resolve(path)) != nil
        }
    }

    /// The manifests that were passed to `declared` or `locked` and could not be read.
    public var uncheckedParts: [String] {
        var parts: [String] = []
        if let first = unreadable.first {
            parts.append("\(Grouped.many(unreadable.count, "dependency file")) that could not be parsed (\(first))")
        }
        if !unsupported.isEmpty {
            parts.append(
                "dependencies in \(Grouped.many(unsupported.count, "manifest")) of an unsupported format, such as "
                    + unsupported.prefix(3).joined(separator: ", "))
        }
        return parts
    }

    private mutating func record(_ error: AgentError, in file: SourceFile) throws(AgentError) {
        guard case .unreadable = error else { throw error }
        // Test fixtures are often invalid on purpose. A parser's message may quote the file.
        if file.role != .test { unreadable.append(SecretScanner.masked(error.description).shortened(toBytes: 200)) }
    }

    /// The properties of the `pom.xml` files in the directories above; the nearest wins.
    private mutating func inheritedProperties(of file: SourceFile) -> [String: String] {
        var properties: [String: String] = [:]
        for parent in file.ancestors.dropFirst().compactMap({ related[$0 + "pom.xml"] }) {
            let own =
                mavenProperties[parent.path] ?? (try? MavenProject(parent, interrupt: sources.interrupt))?.properties
                ?? [:]
            mavenProperties[parent.path] = own
            properties.merge(own) { nearer, _ in nearer }
        }
        return properties
    }
}
