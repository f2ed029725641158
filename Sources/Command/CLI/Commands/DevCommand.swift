import ArgumentParser
import FoundationEssentials
import Glibc
import Node
import Providers

struct DevCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "dev", abstract: "Run one node on this machine, with no configuration.",
        discussion: """
            Listens on loopback only and keeps its data across restarts. While it runs, your other amas commands use it \
            unless --url, AMAS_URL or a login names another cluster. It starts a private PostgreSQL if the server \
            programs are installed. Stop it with Ctrl-C, or with amas dev --stop.
            """)

    @Option(help: ArgumentHelp("The data directory (default: ~/.local/share/amas/dev).", valueName: "dir"))
    var data: String?
    @Option(help: "The HTTP port; 0 selects a free one.")
    var port: UInt16 = 8000
    @Option(help: ArgumentHelp("The directory that agents may read.", valueName: "dir"))
    var workspace: String = "."
    @Flag(help: "Do not start PostgreSQL.")
    var noPostgres: Bool = false
    @Flag(help: "Stop the running amas dev, or the one in --data, and wait until it has stopped.")
    var stop: Bool = false
    @OptionGroup var local: LocalNodeOptions

    /// A node waits for its running tasks.
    private static let stopSeconds = 120

    private var dataDirectory: String? { data ?? UserDirectory.data.map { "\($0)/dev" } }

    func run() async throws {
        if stop { return try await stopRunningNode() }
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

    private func stopRunningNode() async throws {
        let published = data == nil ? DevNodeFile.current?.runningNode() : nil
        let directory = published.map { URL(filePath: $0.keyFile).deletingLastPathComponent().path } ?? dataDirectory
        guard let lock = directory.map({ "\($0)/lock" }), let process = FileLock.holder(of: lock) else {
            return Terminal.error("amas dev is not running")
        }
        guard process > 0, kill(process, SIGTERM) == 0 else {
            throw CommandFailure(code: .failed, message: "amas dev runs in another container or as another user")
        }
        Terminal.noteIfSilent("waiting for amas dev to stop")
        let end = ContinuousClock.now + .seconds(Self.stopSeconds)
        while FileLock.holder(of: lock) == process {
            guard ContinuousClock.now < end else {
                throw CommandFailure(
                    code: .timeout,
                    message: "amas dev (process \(process)) has not stopped within \(Self.stopSeconds) s")
            }
            try await Task.sleep(for: .milliseconds(50))
        }
        Terminal.error("stopped amas dev")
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
        guard let path = dataDirectory else {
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
                message:
                    "amas dev is already running in \(directory); run amas dev --stop, or use another --data and --port"
            )
        }
        return (directory, lock)
    }
}
