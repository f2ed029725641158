import ArgumentParser
import FoundationEssentials
import Node
import Providers

struct DevCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "dev", abstract: "Run one node on this machine, with no configuration.",
        discussion: """
            Listens on loopback only and keeps its data across restarts. While it runs, your other amas commands use it \
            unless --url, AMAS_URL or a login names another cluster. It starts a private PostgreSQL if the server \
            programs are installed. Stop it with Ctrl-C.
            """)

    @Option(help: ArgumentHelp("The data directory (default: ~/.local/share/amas/dev).", valueName: "dir"))
    var data: String?
    @Option(help: "The HTTP port; 0 selects a free one.")
    var port: UInt16 = 8000
    @Option(help: ArgumentHelp("The directory that agents may read.", valueName: "dir"))
    var workspace: String = "."
    @Flag(help: "Do not start PostgreSQL.")
    var noPostgres: Bool = false
    @OptionGroup var local: LocalNodeOptions

    func run() async throws {
        let root = try LocalPath.resolve(workspace)
        let (directory, lock) = try openDataDirectory(outside: root)
        defer { withExtendedLifetime(lock) {} }
        var node = try local.node(in: directory, workspaceRoots: [root])
        node.port = Int(port)
        try node.initialize()

        let signals = ProcessSignals(endsOnHangUp: true)
        let installation = noPostgres ? nil : PostgresInstallation.find(for: "\(directory)/postgres")
        var postgres: PrivatePostgres?
        if let installation { postgres = try await PrivatePostgres.start(installation, in: "\(directory)/postgres") }
        node.postgresURL = postgres?.url
        do {
            try await serve(node, workspace: root, signals: signals)
        } catch {
            await postgres?.stop()
            throw error
        }
        await postgres?.stop()
    }

    private func serve(_ node: LocalNode, workspace: String, signals: ProcessSignals) async throws {
        var published: FileLock?
        var isDefaultCluster = false
        defer { withExtendedLifetime(published) {} }
        let unusedVariables = try EnvironmentProvider.all().map(\.variable)
        try await node.run(signals: signals) { url in
            let dev = DevNode(url: url, keyFile: node.keyFile, workspace: workspace)
            // Before publishing: opening the file again would release this process's lock on it.
            let hasOtherCluster = ClientOptions.with(url: nil).namesCluster(otherThan: dev)
            published = DevNodeFile.current?.publish(dev)
            isDefaultCluster = published != nil && !hasOtherCluster
        } ready: { url, configuration in
            let banner = DevBanner(
                node: node, url: url, providers: configuration.providers.map(\.id.text),
                unusedVariables: unusedVariables, postgresIsDisabled: noPostgres, isDefaultCluster: isDefaultCluster)
            Terminal.output(banner.text)
        }
    }

    private func openDataDirectory(outside workspace: String) throws(CommandFailure) -> (String, FileLock) {
        guard let path = data ?? UserDirectory.data.map({ "\($0)/dev" }) else {
            throw CommandFailure(code: .usage, message: "HOME is not set; name a data directory with --data")
        }
        let absolute = path.hasPrefix("/") ? path : "\(FileManager.default.currentDirectoryPath)/\(path)"
        try CommandFailure.reporting { try UserDirectory.create(absolute) }
        let directory = try LocalPath.resolve(path)
        guard !LocalPath.isInside(directory, workspace) else {
            throw CommandFailure(
                code: .usage,
                message: "the workspace \(workspace) is inside the data directory, which agents must not read; "
                    + "choose another --data or --workspace")
        }
        guard let lock = try CommandFailure.reporting({ try FileLock.acquire("\(directory)/lock") }) else {
            throw CommandFailure(
                code: .failed,
                message: "amas dev is already running in \(directory); stop it, or use another --data and --port")
        }
        return (directory, lock)
    }
}
