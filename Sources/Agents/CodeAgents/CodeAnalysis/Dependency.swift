import AnalysisKit
import JSON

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
    /// Left open on purpose, because the package's user chooses the version.
    var isPeer = false

    public enum Ecosystem: String, Sendable, Hashable, CaseIterable {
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

/// Reads manifests.
public enum Manifest {
    /// Empty for a file that is not a supported manifest.
    /// - Parameter mavenProperties: what a `pom.xml` inherits from its parents.
    /// - Throws: `unreadable` for a manifest with a syntax error.
    static func dependencies(
        in file: SourceFile, mavenProperties: [String: String] = [:], interrupt: Interrupt
    ) throws(AgentError) -> [Dependency] {
        switch file.fileName {
        case "Package.swift": swiftPackage(file)
        case "package.json": try npmPackage(file)
        case "pyproject.toml": try pythonProject(file)
        case "go.mod": goModule(file)
        case "Cargo.toml": try cargoManifest(file)
        case "pom.xml": try MavenProject(file, interrupt: interrupt).dependencies(inheriting: mavenProperties)
        default: isRequirements(file) ? requirements(file) : []
        }
    }

    /// `requirements.txt`, `dev-requirements.txt`, `requirements/base.txt`.
    static func isRequirements(_ file: SourceFile) -> Bool {
        guard file.path.hasSuffix(".txt") else { return false }
        return file.fileName.hasPrefix("requirements") || file.fileName.hasSuffix("requirements.txt")
            || file.path.split(separator: "/").dropLast().last == "requirements"
    }

    /// The name of a Swift package: the last component of its URL.
    public static func packageName(_ url: String) -> String {
        let name = url.split(separator: "/").last ?? ""
        return String(name.hasSuffix(".git") ? name.dropLast(4) : name)
    }

    static func json(_ file: SourceFile) throws(AgentError) -> JSONValue {
        let bytes = file.bytes.dropFirst(file.bytes.starts(with: [0xEF, 0xBB, 0xBF]) ? 3 : 0)
        guard let value = JSONValue.read(Array(bytes)) else {
            throw .unreadable(path: file.path, reason: "is not valid JSON")
        }
        return value
    }

    static func lines(of file: SourceFile) -> [(number: Int, text: String)] {
        file.lineStarts.indices.map { (number: $0 + 1, text: String(decoding: file.lineBytes($0 + 1), as: UTF8.self)) }
    }
}
