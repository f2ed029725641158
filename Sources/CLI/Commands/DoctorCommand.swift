import ArgumentParser
import Egress
import Glibc
import JSON
import Node

struct DoctorCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "doctor", abstract: "Say what is unsafe or wrong on a node and in its cluster, and what to do.",
        discussion: """
            With --config it looks at the node's configuration, files and machine: run it there, as the node's user. \
            With a cluster (--url, AMAS_URL or a login) it asks that one, which takes the role admin. Changes nothing. \
            Exit code 3 if there is anything to do.
            """)
    @OptionGroup var node: ConfigurationOptions
    @OptionGroup var options: ClientOptions

    func run() async throws {
        var findings: [Finding] = []
        if node.config != nil {
            findings += NodeCheckup(configuration: try node.load(), file: node.config, now: time(nil)).findings
        }
        let urls = options.allURLs.isEmpty ? LoginFile.standard?.read()?.urls ?? [] : options.allURLs
        guard node.config != nil || !urls.isEmpty else {
            throw CommandFailure(code: .usage, message: "name a node's file with --config, or a cluster with --url")
        }
        if urls.isEmpty {
            Terminal.error("the cluster was not asked: name it with --url")
        } else {
            var clients: [ClusterClient] = []
            for url in urls {
                clients.append(
                    try ClusterClient(urls: [url], credential: .anonymous, timeout: .seconds(min(options.timeout, 3))))
            }
            findings += try await ClusterCheckup(client: try options.client(), nodes: clients).findings()
        }
        switch options.output {
        case .json: TaskPrinting.printJSON(.array(findings.map(\.json)))
        case .table:
            for finding in findings {
                Terminal.output("\(finding.subject): \(finding.problem)\n  → \(finding.advice)")
            }
        }
        guard !findings.isEmpty else { return Terminal.error("nothing was found") }
        throw CommandFailure(code: .degraded, message: findings.count == 1 ? "1 finding" : "\(findings.count) findings")
    }
}
