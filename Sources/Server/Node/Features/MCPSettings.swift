import Egress
import JSON
import MCP
import TextEncoding
import Yams

/// The settings under `mcp`.
struct MCPSettings: SettingGroup {
    private static let key: String = "mcp.servers"
    private static let fields: [String] = ["name", "command", "args", "env", "env_files"]

    static let all: [Setting] = [
        Setting(
            key: key, kind: .objects, standard: "",
            meaning:
                "MCP servers that nodes start as processes (stdio): a list of name, command, and optionally args, env, "
                + "and env_files for variables whose values are read from files.")
    ]

    private struct Entry: Decodable, Sendable {
        var name: String
        var command: String
        var args: [String]?
        var env: [String: String]?
        var envFiles: [String: String]?

        enum CodingKeys: String, CodingKey {
            case name, command, args, env
            case envFiles = "env_files"
        }
    }

    private var entries: [Entry] = []
    private(set) var servers: [StdioServer] = []

    init(_ reader: inout SettingReader, files: SettingFiles) {
        for (place, item) in reader.objects(Self.key).enumerated() {
            let path = "\(Self.key)[\(place)]"
            for name in item.mapping?.keys.compactMap(\.string) ?? [] where !Self.fields.contains(name) {
                reader.report("\(path).\(name)", "unknown setting; valid: \(Self.fields.joined(separator: ", "))")
            }
            guard let entry = try? YAMLDecoder().decode(Entry.self, from: item), !entry.command.isEmpty else {
                reader.report(path, "must have a name and a command; args is a list, env and env_files are mappings")
                continue
            }
            if !MCPServer.isName(entry.name) || entries.contains(where: { $0.name == entry.name }) {
                reader.report(
                    "\(path).name", "must be unique, and 1 to 40 characters of a-z, 0-9, hyphens and underscores")
            }
            var secrets: [String: Secret] = [:]
            for (variable, file) in entry.envFiles ?? [:] {
                secrets[variable] = files.read(file).map { Secret($0.trimmed) }
                if secrets[variable] == nil { reader.report("\(path).env_files", "cannot be read: \(file)") }
            }
            entries.append(entry)
            servers.append(
                StdioServer(
                    name: entry.name, command: entry.command, arguments: entry.args ?? [],
                    environment: entry.env ?? [:],
                    secretEnvironment: secrets))
        }
        reader.show(Self.key, as: maskedServers)
    }

    var secretFiles: [String] { entries.flatMap { ($0.envFiles ?? [:]).values }.sorted() }

    /// Arguments and variables may hold secrets, so their values are left out.
    private var maskedServers: String {
        let shown = entries.map { entry in
            JSONValue(pairs: [
                ("name", .string(entry.name)), ("command", .string(entry.command)),
                ("args", .array((entry.args ?? []).map { _ in "***" })),
                ("env", JSONValue(members: (entry.env ?? [:]).mapValues { _ in "***" })),
                ("env_files", JSONValue(members: (entry.envFiles ?? [:]).mapValues(JSONValue.string))),
            ])
        }
        return String(decoding: JSONValue.array(shown).written(), as: UTF8.self)
    }
}
