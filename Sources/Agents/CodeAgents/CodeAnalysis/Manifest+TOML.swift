import AnalysisKit
import JSON
import TOMLKit
import TextEncoding

/// A parsed TOML file. The parser keeps no positions, so the lines of keys are looked up in the text.
struct TOMLDocument {
    let root: JSONValue
    private let lines: [String]
    /// The line of each table header and key, by its dotted path.
    private var keyLines: [String: Int] = [:]

    init(_ file: SourceFile) throws(AgentError) {
        if let offset = TOMLSyntax.firstError(in: file.bytes) {
            throw .unreadable(path: file.path, reason: "is not valid TOML (line \(file.line(at: offset)))")
        }
        let json: String
        do {
            json = try TOMLTable(string: String(decoding: file.bytes, as: UTF8.self))
                .convert(to: .json, options: [.allowUnicodeStrings, .quoteInfinitesAndNaNs])
        } catch {
            let line = (error as? TOMLParseError)?.source.begin.line ?? 1
            throw .unreadable(path: file.path, reason: "is not valid TOML (line \(line))")
        }
        guard let root = JSONValue.read(Array(json.utf8)) else {
            throw .unreadable(path: file.path, reason: "has TOML values that cannot be read")
        }
        self.root = root
        lines = Manifest.lines(of: file).map(\.text.trimmed)
        var table = ""
        for (index, text) in lines.enumerated() where !text.hasPrefix("#") {
            var key: String
            if text.hasPrefix("[") {
                key = Self.unquoted(text.drop { $0 == "[" }.prefix { $0 != "]" })
                table = key + "."
            } else if let (name, _) = text.halves(at: "=") {
                key = table + Self.unquoted(name[...])
            } else {
                continue
            }
            // `serde.version = "1"` also declares `serde`.
            while keyLines[key] == nil {
                keyLines[key] = index + 1
                guard let dot = key.lastIndex(of: ".") else { break }
                key = String(key[..<dot])
            }
        }
    }

    private static func unquoted(_ key: Substring) -> String { key.filter { !" \t\"'".contains($0) } }

    subscript(path: [String]) -> JSONValue? { path.reduce(root) { value, key in value?[key] } }

    /// The keys of a table, sorted.
    func keys(_ path: [String]) -> [String] { self[path]?.objectValue?.keys.sorted() ?? [] }

    /// The line of a key, or of the nearest table around it.
    func line(_ path: [String]) -> Int {
        guard !path.isEmpty else { return 1 }
        return keyLines[Self.unquoted(path.joined(separator: ".")[...])] ?? line(Array(path.dropLast()))
    }

    /// The strings of an array, each with its line.
    func strings(_ path: [String]) -> [(text: String, line: Int)] {
        var line = line(path)
        return (self[path]?.arrayValue ?? []).compactMap(\.stringValue).map { text in
            let start = text.prefix { !"\"'\\".contains($0) }
            let index = lines.dropFirst(line - 1).prefix(50).firstIndex {
                !$0.hasPrefix("#") && ($0.contains("\"\(start)") || $0.contains("'\(start)"))
            }
            if let index { line = index + 1 }
            return (text, line)
        }
    }
}

extension Manifest {
    /// The dependency tables of `Cargo.toml`, including those of the workspace and of single targets.
    static func cargoManifest(_ file: SourceFile) throws(AgentError) -> [Dependency] {
        let document = try TOMLDocument(file)
        let owners: [[String]] = [[], ["workspace"]] + document.keys(["target"]).map { ["target", $0] }
        let tables = owners.flatMap { owner in
            ["dependencies", "dev-dependencies", "build-dependencies"].map { owner + [$0] }
        }
        return tableDependencies(tables, in: document, ecosystem: .cargo).sorted { $0.line < $1.line }
    }

    /// The requirement lists of `pyproject.toml`, and Poetry's tables.
    static func pythonProject(_ file: SourceFile) throws(AgentError) -> [Dependency] {
        let document = try TOMLDocument(file)
        let groups = [["project", "optional-dependencies"], ["dependency-groups"]].flatMap { table in
            document.keys(table).map { table + [$0] }
        }
        let lists: [[String]] = [["project", "dependencies"], ["build-system", "requires"]] + groups
        let listed = lists.flatMap(document.strings).compactMap { pythonDependency($0.text, line: $0.line) }
        let poetry = ["tool", "poetry"]
        var tables: [[String]] = ["dependencies", "dev-dependencies"].map { poetry + [$0] }
        for group in document.keys(poetry + ["group"]) { tables.append(poetry + ["group", group, "dependencies"]) }
        let declared = tableDependencies(tables, in: document, ecosystem: .python).filter { $0.name != "python" }
        return (listed + declared).sorted { $0.line < $1.line }
    }

    /// Entries of the form `name = "1.2"` or `name = { version = "1.2", … }`.
    private static func tableDependencies(
        _ tables: [[String]], in document: TOMLDocument, ecosystem: Dependency.Ecosystem
    ) -> [Dependency] {
        tables.flatMap { table in
            (document[table]?.objectValue ?? [:]).sorted { $0.key < $1.key }.map { name, entry in
                // Poetry allows a list of alternatives.
                let value = entry.arrayValue?.first ?? entry
                let version = value.stringValue ?? value["version"]?.stringValue ?? ""
                var pin = Dependency.Pin.range
                if version.isEmpty {
                    pin = ["path", "rev", "tag", "url", "workspace"].contains { value[$0] != nil } ? .exact : .none
                } else if version == "*" || (version.hasPrefix(">") && !version.contains("<")) {
                    pin = .none
                } else if version.hasPrefix("=") || (ecosystem == .python && version.first?.isNumber == true) {
                    pin = version.contains("*") ? .range : .exact
                }
                return Dependency(
                    ecosystem: ecosystem, name: value["package"]?.stringValue ?? name, requirement: version, pin: pin,
                    line: document.line(table + [name]),
                    isFetchedInPlain: isPlain((value["git"] ?? value["url"])?.stringValue ?? ""))
            }
        }
    }
}
