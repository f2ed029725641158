import ArgumentParser
import Node

struct ServeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "serve", abstract: "Run one node.",
        discussion:
            "Ends cleanly on SIGTERM: hands over leadership, lets running work go on elsewhere, closes its clients.")
    @OptionGroup var options: ConfigurationOptions
    @Option(name: .long, help: "Write and accept only what this machine version did: cluster.compat_version.")
    var compatVersion: UInt32?
    @Option(
        help: ArgumentHelp(
            "Where the cluster's members are administered; several are separated by commas.",
            discussion: """
                A voter without a data folder waits until that cluster has a quorum, and has itself replaced. It never founds \
                a cluster: for that, run `amas init --new-cluster` while it waits.
                """, valueName: "url"))
    var enrol: String?
    @Flag(help: "With --enrol: empty the data folder and join as a gateway at every start; leave at the end.")
    var gateway = false

    func validate() throws {
        guard enrol != nil || !gateway else { throw ValidationError("--gateway needs --enrol") }
    }

    func run() async throws {
        var options = options
        if let compatVersion { options.set.append("cluster.compat_version=\(compatVersion)") }
        let final = options
        let configuration = try options.load()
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
