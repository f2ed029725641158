import AgentRuntime
import BuiltinAgents
import FoundationEssentials
public import JSON
import RaftServer

/// A one-node cluster on loopback that needs no configuration file: the node of `amas dev` and `amas run`.
public struct LocalNode: Sendable {
    /// Settings that define such a node. Values meant for another node, such as `AMAS_POSTGRES_URL`, must not apply.
    private static let fixedSettings = [
        "cluster.", "http.listen", "http.admin_listen", "http.tls.", "http.api_key_file", "postgres.", "workspace.",
        "admin.", "secrets.",
    ]

    /// Holds the key, the password and the node's data. Agents cannot read it.
    public let directory: String
    /// The directories that agents may read. Relative targets start at the first one.
    public var workspaceRoots: [String]
    /// 0 selects a free port.
    public var port: Int = 0
    public var postgresURL: String?
    /// The entries of the setting `providers`.
    public var providers: [JSONValue] = []
    public var logLevel: String = "warning"
    /// `key=value` pairs, as `--set` takes them.
    public var overrides: [String] = []
    /// A temporary node stops without waiting for running tasks.
    public var isTemporary: Bool = false
    var features: [any NodeFeature.Type] = NodeFeatures.all

    public var keyFile: String { "\(directory)/api-key" }
    public var passwordFile: String { "\(directory)/admin-password" }
    private var dataDirectory: String { "\(directory)/node" }

    public init(directory: String, workspaceRoots: [String]) {
        self.directory = directory
        self.workspaceRoots = workspaceRoots
    }

    /// Creates the key, the password, the keyring and the cluster where they are missing.
    public func initialize() throws(CommandFailure) {
        try CommandFailure.reporting {
            _ = try SecretFile.readOrCreate(keyFile, prefix: "amas_")
            _ = try SecretFile.readOrCreate(passwordFile)
            _ = try SecretFile.readOrCreate("\(directory)/keyring", randomBytes: 32)
        }
        let server = try configuration().raftServer()
        guard !FileManager.default.fileExists(atPath: dataDirectory) else { return }
        // Renamed into place, so that an interrupted first start leaves no half-initialized directory.
        var draft = server
        draft.folder = "\(dataDirectory).new"
        try? FileManager.default.removeItem(atPath: draft.folder)
        try CommandFailure.reporting {
            try draft.makeNewFolder()
            try FileManager.default.moveItem(atPath: draft.folder, toPath: dataDirectory)
        }
    }

    public func configuration() throws(CommandFailure) -> NodeConfiguration {
        if let override = overrides.first(where: Self.isFixed) {
            throw CommandFailure(
                code: .usage,
                message: "\(override.prefix { $0 != "=" }) cannot be set for a local node; use amas serve --config FILE"
            )
        }
        let fixedVariables = Set(Setting.all.filter { Self.isFixed($0.key) }.map(\.environmentName))
        let sources = ConfigurationSources(
            yaml: String(decoding: settings.written(), as: UTF8.self),
            environment: ProcessInfo.processInfo.environment.filter { !fixedVariables.contains($0.key) },
            overrides: overrides, features: features)
        var configuration = try NodeConfiguration.load(sources)
        configuration.isLocal = true
        configuration.awaitsTasksOnStop = !isTemporary
        configuration.createsFirstUser = !isTemporary
        return configuration
    }

    /// Whether the built-in agent for a task type takes host names as its targets, not paths.
    public static func takesHostNames(_ taskType: String) -> Bool {
        let catalog = AgentCatalog.builtIn()
        return catalog.agents(for: TaskType(rawValue: taskType)).contains {
            catalog.agent($0)?.target.contains(.host) == true
        }
    }

    /// Whether a built-in agent has this ID or takes this task type.
    public static func isBuiltIn(_ name: String) -> Bool {
        let catalog = AgentCatalog.builtIn()
        return catalog.agent(AgentID(rawValue: name)) != nil || !catalog.agents(for: TaskType(rawValue: name)).isEmpty
    }

    /// The ID of the built-in agent for a task type, if it writes patches.
    public static func writingAgent(for taskType: String) -> String? {
        let catalog = AgentCatalog.builtIn()
        let agents = catalog.agents(for: TaskType(rawValue: taskType))
        return agents.first { catalog.agent($0)?.declares(AgentDeclaration.fixParameter) == true }?.rawValue
    }

    private static func isFixed(_ setting: String) -> Bool { fixedSettings.contains(where: setting.hasPrefix) }

    private var settings: JSONValue {
        [
            "cluster": [
                "id": "local", "node": 1, "insecure": true, "listen": "127.0.0.1:0", "realtime_priority": 0,
                "members": [["id": 1, "name": "local", "peer": "127.0.0.1:0"]],
                "data_folder": .string(dataDirectory), "segment_megabytes": 17,
            ],
            "http": [
                "listen": .string("127.0.0.1:\(port)"), "api_key_file": .string(keyFile), "balancer_milliseconds": 0,
                "trusted_proxies": [],
            ],
            "journal": ["record_prompts": .bool(!isTemporary)],
            "agents": ["send_source": true],
            "inputs": ["scratch_directory": .string(directory)],
            "admin": ["password_file": .string(passwordFile)],
            "postgres": ["url": .string(postgresURL ?? "")],
            "workspace": ["roots": .array(workspaceRoots.map(JSONValue.string))],
            "providers": .array(providers),
            "log": ["level": .string(logLevel), "format": "text"],
        ]
    }
}
