import ArgumentParser
import Egress
import Glibc
import JSON
import Node

struct DoctorCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "doctor",
        abstract: "Check a node and its cluster for unsafe settings and faults, and suggest fixes.",
        discussion: """
            With --config, checks the node's configuration, files, host, database and object store: run it on that \
            host as the node's user. \
            With a cluster (--url, AMAS_URL or a login), also queries the cluster, which requires the admin role. \
            It reports the unhealthy components of each node in --url, or in AMAS_URL and AMAS_NODES. \
            Changes nothing. Exit code 3 if there are findings.
            """)
    @OptionGroup var node: ConfigurationOptions
    @OptionGroup var options: ClientOptions

    func run() async throws {
        var findings: [Finding] = []
        if node.config != nil {
            let configuration = try node.load()
            findings += NodeCheckup(configuration: configuration, file: node.config, now: time(nil)).findings
            findings += await DatabaseCheckup.findings(of: configuration)
            findings += await ObjectStoreCheckup.findings(of: configuration)
        }
        let urls = options.allURLs.isEmpty ? options.urlsOrLogin : options.allURLs
        guard node.config != nil || !urls.isEmpty else {
            throw CommandFailure(
                code: .usage, message: "specify a configuration file with --config, or a cluster with --url")
        }
        if urls.isEmpty {
            Terminal.error("the cluster was not checked: specify it with --url")
        } else {
            var clients: [ClusterClient] = []
            for url in urls {
                clients.append(
                    try ClusterClient(urls: [url], credential: .anonymous, timeout: .seconds(min(options.timeout, 3))))
            }
            let checkup = ClusterCheckup(client: try options.client(), nodes: clients, isDevNode: options.usesDevNode)
            findings += try await checkup.findings()
        }
        switch options.output {
        case .json: TaskPrinting.printJSON(.array(findings.map(\.json)))
        case .table:
            for finding in findings {
                Terminal.output("\(finding.subject): \(finding.problem)\n  → \(finding.advice)")
            }
        }
        guard !findings.isEmpty else { return Terminal.error("no problems found") }
        throw CommandFailure(code: .degraded, message: findings.count == 1 ? "1 finding" : "\(findings.count) findings")
    }
}
