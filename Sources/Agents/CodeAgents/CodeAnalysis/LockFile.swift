import AnalysisKit
import JSON
import TextEncoding

/// Reads the exact versions that a lock file records, transitive dependencies included.
enum LockFile {
    static func names(for ecosystem: Dependency.Ecosystem) -> [String] {
        switch ecosystem {
        case .npm: ["package-lock.json", "npm-shrinkwrap.json", "yarn.lock", "pnpm-lock.yaml", "bun.lock", "bun.lockb"]
        case .python: ["uv.lock", "poetry.lock", "pdm.lock", "Pipfile.lock"]
        case .cargo: ["Cargo.lock"]
        case .swift: ["Package.resolved"]
        case .go, .maven: []
        }
    }

    /// Nil for a file that is not a supported lock file.
    static func dependencies(in file: SourceFile, limits: Limits) throws(AgentError) -> [Dependency]? {
        switch file.fileName {
        case "package-lock.json", "npm-shrinkwrap.json": try npm(file)
        case "yarn.lock": yarn(file)
        case "pnpm-lock.yaml": try pnpm(file, limits)
        case "Cargo.lock": try toml(file, .cargo)
        case "uv.lock", "poetry.lock", "pdm.lock": try toml(file, .python)
        case "Pipfile.lock": try pipenv(file)
        case "Package.resolved": try swift(file)
        default: nil
        }
    }

    private static func locked(
        _ ecosystem: Dependency.Ecosystem, _ name: some StringProtocol, _ version: some StringProtocol, line: Int?
    ) -> Dependency {
        Dependency(ecosystem: ecosystem, name: String(name), requirement: String(version), pin: .exact, line: line ?? 1)
    }

    /// The first line on which each quoted string appears.
    private static func stringLines(_ file: SourceFile) -> [String: Int] {
        var lines: [String: Int] = [:]
        for (number, text) in Manifest.lines(of: file) {
            let pieces = text.utf8.split(separator: Ascii.quote, maxSplits: 4, omittingEmptySubsequences: false)
            // A name is a key that opens an object, or the value of a naming key.
            guard pieces.count > 2 else { continue }
            let isNaming = ["\"location\"", "\"repositoryURL\"", "name = "].contains(where: {
                text.trimmed.hasPrefix($0)
            })
            guard isNaming || text.hasSuffix("{") else { continue }
            let name = String(decoding: pieces[pieces.count > 4 ? 3 : 1], as: UTF8.self)
            if lines[name] == nil { lines[name] = number }
        }
        return lines
    }

    private static func npm(_ file: SourceFile) throws(AgentError) -> [Dependency] {
        let root = try Manifest.json(file)
        let lines = stringLines(file)
        /// Lock file version 1 nests packages instead of listing their paths.
        func nested(_ parent: JSONValue) -> [Dependency] {
            (parent["dependencies"]?.objectValue ?? [:]).flatMap { name, entry in
                [locked(.npm, name, entry["version"]?.stringValue ?? "", line: lines[name])] + nested(entry)
            }
        }
        guard let packages = root["packages"]?.objectValue else { return nested(root) }
        return packages.compactMap { path, entry in
            guard let directory = path.ranges(of: "node_modules/").last, let version = entry["version"]?.stringValue
            else { return nil }
            return locked(
                .npm, entry["name"]?.stringValue ?? String(path[directory.upperBound...]), version, line: lines[path])
        }
    }

    private static func yarn(_ file: SourceFile) -> [Dependency] {
        var found: [Dependency] = []
        var package: (name: String, line: Int)?
        for (number, text) in Manifest.lines(of: file) where !text.isEmpty && !text.hasPrefix("#") {
            if !text.hasPrefix(" ") {
                let header = text.drop { $0 == "\"" }
                let isLocal = header.contains("@workspace:")
                package = isLocal ? nil : header.dropFirst().firstIndex(of: "@").map { (String(header[..<$0]), number) }
            } else if let current = package, text.hasPrefix("  version") {
                let version = text.dropFirst("  version".count).filter { !" :\"".contains($0) }
                found.append(locked(.npm, current.name, version, line: current.line))
                package = nil
            }
        }
        return found
    }

    /// Keys such as `/a/1.0.0_peer`, `/@scope/a@1.0.0(peer)` and `a@1.0.0`, depending on the format's version.
    private static func pnpm(_ file: SourceFile, _ limits: Limits) throws(AgentError) -> [Dependency] {
        let documents = try DocumentNode.read(file.bytes, named: file.path, limits: limits)
        return documents.flatMap { $0["packages"]?.members ?? [] }.compactMap { member in
            let key = member.name.drop { $0 == "/" }
            let unscoped = key.hasPrefix("@") ? key.drop { $0 != "/" }.dropFirst() : key
            guard let end = unscoped.firstIndex(where: { $0 == "@" || $0 == "/" }) else { return nil }
            return locked(.npm, key[..<end], key[end...].dropFirst().prefix { !"(_".contains($0) }, line: member.line)
        }
    }

    private static func toml(_ file: SourceFile, _ ecosystem: Dependency.Ecosystem) throws(AgentError) -> [Dependency] {
        let packages = try TOMLDocument(file).root["package"]?.arrayValue ?? []
        let lines = stringLines(file)
        return packages.compactMap { package in
            // The project's own packages are listed too.
            let source = package["source"]
            let isLocal = ecosystem == .cargo ? source == nil : (source?["editable"] ?? source?["virtual"]) != nil
            guard !isLocal, let name = package["name"]?.stringValue else { return nil }
            return locked(ecosystem, name, package["version"]?.stringValue ?? "", line: lines[name])
        }
    }

    private static func pipenv(_ file: SourceFile) throws(AgentError) -> [Dependency] {
        let root = try Manifest.json(file)
        let lines = stringLines(file)
        return ["default", "develop"].flatMap { root[$0]?.objectValue ?? [:] }.map { name, entry in
            locked(.python, name, entry["version"]?.stringValue ?? "", line: lines[name])
        }
    }

    private static func swift(_ file: SourceFile) throws(AgentError) -> [Dependency] {
        let root = try Manifest.json(file)
        let lines = stringLines(file)
        return ((root["pins"] ?? root["object"]?["pins"])?.arrayValue ?? []).compactMap { pin in
            guard let url = (pin["location"] ?? pin["repositoryURL"])?.stringValue else { return nil }
            return locked(
                .swift, Manifest.packageName(url), pin["state"]?["version"]?.stringValue ?? "", line: lines[url])
        }
    }
}
