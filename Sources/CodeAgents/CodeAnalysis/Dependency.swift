public import AnalysisKit

/// One package that a project names as needed.
public struct Dependency: Sendable, Hashable {
    public var ecosystem: Ecosystem
    public var name: String
    /// As written, or empty where none is.
    public var requirement: String
    public var pin: Pin
    /// From 1.
    public var line: Int
    /// Fetched over a connection that anyone on the way can change.
    var isFetchedInPlain = false

    public enum Ecosystem: String, Sendable, Hashable {
        case swift = "Swift"
        case npm = "npm"
        case python = "Python"
        case go = "Go"
        case cargo = "Cargo"
        case maven = "Maven"
    }

    public enum Pin: String, Sendable, Hashable {
        /// One version.
        case exact
        /// A range with an upper end.
        case range
        /// Any version, now and later.
        case none
    }
}

/// Reads manifests. Each reader takes what it recognises and passes over the rest; none of them fails.
public enum Manifest {
    public static func dependencies(in file: SourceFile) -> [Dependency] {
        switch file.path.split(separator: "/").last.map(String.init) ?? "" {
        case "Package.swift": swiftPackage(file)
        case "package.json": npmPackage(file)
        case "pyproject.toml": pythonProject(file)
        case "go.mod": goModule(file)
        case "Cargo.toml": cargoManifest(file)
        case "pom.xml": mavenProject(file)
        case let name where name.hasPrefix("requirements") && name.hasSuffix(".txt"): requirements(file)
        default: []
        }
    }

    static func lines(of file: SourceFile) -> [(number: Int, text: String)] {
        file.lineStarts.indices.map { (number: $0 + 1, text: String(decoding: file.lineBytes($0 + 1), as: UTF8.self)) }
    }
}
