import ArgumentParser
import Glibc
import Node

struct ServeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "serve", abstract: "Run one node.",
        discussion:
            """
            On SIGTERM the node shuts down gracefully: it transfers leadership, moves running work to other nodes and \
            closes client connections.
            """
    )
    @OptionGroup var options: ConfigurationOptions
    @Option(name: .long, help: "Highest state machine version this node uses. Same as cluster.compat_version.")
    var compatVersion: UInt32?
    @Option(
        help: ArgumentHelp(
            "URLs of the cluster's admin API to enrol with, separated by commas.",
            discussion: """
                A voter without a data directory waits until that cluster has a quorum, then requests its own \
                replacement. It never bootstraps a cluster: to do that, run `amas init --new-cluster` while it waits.
                """, valueName: "url"))
    var enrol: String?
    @Flag(help: "With --enrol: empty the data directory and join as a gateway at every start; leave at shutdown.")
    var gateway = false

    func validate() throws {
        guard enrol != nil || !gateway else { throw ValidationError("--gateway requires --enrol") }
    }

    func run() async throws {
        var options = options
        if let compatVersion { options.set.append("cluster.compat_version=\(compatVersion)") }
        let final = options
        let configuration: NodeConfiguration
        do throws(CommandFailure) {
            configuration = try options.load()
        } catch {
            let hasSettings = Setting.all.contains { getenv($0.environmentName) != nil }
            guard options.config == nil, options.set.isEmpty, !hasSettings else { throw error }
            throw CommandFailure(
                code: .usage,
                message: "amas serve needs a configuration: pass --config FILE, or run amas dev for a local node")
        }
        let enrolment = try enrol.map {
            try Enrolment(configuration, at: $0.split(separator: ",").map { String($0) }, asGateway: gateway)
        }
        let signals = ProcessSignals()
        if let enrolment, try await !enrolment.join(unless: { signals.isToldToEnd }) {
            return try await enrolment.leave()
        }
        let reload = { () throws(CommandFailure) in try final.load() }
        switch try await RunningNode.run(configuration, signals: signals, reload: reload) {
        case .stopped: try await enrolment?.leave()
        case .wanted: throw ProcessRestart.attempt()
        }
    }
}
