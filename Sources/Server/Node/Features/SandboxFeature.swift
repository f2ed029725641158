import APISupport
import AgentRuntime
import AnalysisKit
import JSON
import MCP
import Telemetry
import Yams

/// The settings under `sandbox`.
struct SandboxSettings: SettingGroup {
    private static let commandsKey = "sandbox.commands"

    static let all: [Setting] = [
        Setting(
            key: commandsKey, kind: .objects, standard: "",
            meaning: "Commands that agents run in a sandbox: a list of name and command, and optionally output, "
                + "languages, agents, mounts, directory and env."),
        Setting(
            key: "sandbox.linters", kind: .flag, standard: "false",
            meaning: "Also run ruff, shellcheck and semgrep (with $SEMGREP_RULES), where they are in the node's PATH."),
        Setting(
            key: "sandbox.seconds", kind: .integer(1...86_400), standard: "\(SandboxLimits().seconds)",
            meaning: "Time limit for one command."),
        Setting(
            key: "sandbox.megabytes", kind: .integer(16...1 << 20), standard: "\(SandboxLimits().megabytes)",
            meaning: "Memory limit for all processes of one command, with the files in its writable directories."),
        Setting(
            key: "sandbox.cgroup", kind: .flag, standard: "true",
            meaning: "Enforce that limit with a cgroup where the node may create one, instead of measuring."),
        Setting(
            key: "sandbox.processes", kind: .integer(8...65_536), standard: "\(SandboxLimits().processes)",
            meaning: "Maximum number of processes and threads of one command."),
        Setting(
            key: "sandbox.output_megabytes", kind: .integer(1...30), standard: "\(SandboxLimits().outputMegabytes)",
            meaning: "Maximum size of one command's output."),
    ]

    private struct Entry: Codable, Sendable {
        static let fields = ["name", "command", "output", "languages", "agents", "mounts", "directory", "env"]

        var name: String
        var command: [String]
        var output: SandboxCommand.Output?
        var languages: [String]?
        var agents: [String]?
        var mounts: [String]?
        var directory: String?
        var env: [String: String]?
    }

    private var entries: [Entry] = []
    private var limits = SandboxLimits()
    private var commands: [SandboxCommand] = []
    private let usesCgroup: Bool

    init(_ reader: inout SettingReader, files: SettingFiles) {
        usesCgroup = reader.flag("sandbox.cgroup")
        let usesLinters = reader.flag("sandbox.linters")
        limits.seconds = reader.integer("sandbox.seconds")
        limits.megabytes = reader.integer("sandbox.megabytes")
        limits.processes = reader.integer("sandbox.processes")
        limits.outputMegabytes = reader.integer("sandbox.output_megabytes")
        for (index, item) in reader.objects(Self.commandsKey).enumerated() {
            let path = "\(Self.commandsKey)[\(index)]"
            for name in item.mapping?.keys.compactMap(\.string) ?? [] where !Entry.fields.contains(name) {
                reader.report("\(path).\(name)", "unknown setting; valid: \(Entry.fields.joined(separator: ", "))")
            }
            guard let entry = try? YAMLDecoder().decode(Entry.self, from: item), !entry.command.isEmpty else {
                reader.report(path, "must have a name, and a command as a list; output is sarif, gcc, tests or text")
                continue
            }
            add(entry, at: path, &reader, files)
        }
        reader.show(Self.commandsKey, as: maskedCommands)
        guard usesLinters else { return }
        let declared = entries.map(\.name)
        commands += KnownLinters.installed().filter { !declared.contains($0.name) }
        if commands.isEmpty {
            reader.report("sandbox.linters", "found none of ruff, shellcheck and semgrep (with $SEMGREP_RULES) in PATH")
        }
    }

    private mutating func add(_ entry: Entry, at path: String, _ reader: inout SettingReader, _ files: SettingFiles) {
        if !MCPServer.isName(entry.name) || entries.contains(where: { $0.name == entry.name }) {
            reader.report("\(path).name", "must be unique, and 1 to 40 characters of a-z, 0-9, hyphens and underscores")
        }
        for name in entry.languages ?? [] where Language(name: name) == nil {
            reader.report("\(path).languages", "unknown language \(name)")
        }
        for mount in entry.mounts ?? [] where !mount.hasPrefix("/") || mount == "/" || !files.canRead(mount) {
            reader.report("\(path).mounts", "must be readable absolute paths below /: \(mount)")
        }
        var command = SandboxCommand(name: entry.name, arguments: entry.command, output: entry.output ?? .text)
        command.languages = (entry.languages ?? []).compactMap { Language(name: $0) }
        command.agents = (entry.agents ?? []).map { AgentID(rawValue: $0) }
        command.mounts = entry.mounts ?? []
        if let directory = entry.directory {
            if !directory.hasPrefix("/") || directory.hasSuffix("/") || directory == "/tmp" || command.output != .tests
            {
                reader.report("\(path).directory", "must be an absolute path other than / and /tmp, for tests")
            }
            command.directory = directory
        }
        command.environment = entry.env ?? [:]
        entries.append(entry)
        commands.append(command)
    }

    /// Nil without commands.
    func sandbox(hiding paths: [String], registry: MetricsRegistry) throws(CommandFailure) -> Sandbox? {
        let runs = registry.counters(
            "amas_sandbox_commands_total", help: "Sandboxed commands: finished with any exit status, or stopped.",
            labels: ["command", .known("result", ["finished", "stopped"])])
        guard !commands.isEmpty else { return nil }
        let sandbox = Sandbox(commands, limits: limits, hiddenPaths: paths, usesCgroup: usesCgroup) { name, hasEnded in
            runs.with(name, hasEnded ? "finished" : "stopped").increment()
        }
        guard let reason = sandbox.unavailability else { return sandbox }
        throw CommandFailure(
            code: .failed, message: "sandbox commands need bubblewrap 0.8 or later and user namespaces; \(reason)")
    }

    private var maskedCommands: String {
        let shown = entries.map { entry in
            var masked = entry
            masked.env = entry.env?.mapValues { _ in "***" }
            return masked
        }
        return String(decoding: (try? AgentJSON.encode(shown)) ?? [], as: UTF8.self)
    }
}

/// Registers the settings of the sandbox, which the executor uses.
struct SandboxFeature: NodeFeature {
    init(_ settings: SandboxSettings, on node: NodeParts, api: BaseAPI) {}
}
