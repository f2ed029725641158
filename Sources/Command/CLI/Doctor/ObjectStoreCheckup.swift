import Egress
import Node

/// Checks a node's connection to its object store, without writing.
enum ObjectStoreCheckup {
    static func findings(of configuration: NodeConfiguration) async -> [Finding] {
        guard let endpoint = configuration.objectStoreEndpoint else { return [] }
        var findings: [Finding] = []
        if let failure = await configuration.checkObjectStore() {
            findings.append(
                Finding(
                    subject: "files.s3", problem: failure,
                    advice: "check the files.s3 settings, and that the store at \(endpoint) is running"))
        }
        if configuration.postgres == nil {
            findings.append(
                Finding(
                    subject: "files.s3.endpoint", problem: "the node does not start with it unless it has PostgreSQL",
                    advice: "set postgres.url"))
        }
        let host = endpoint.host.description
        if endpoint.scheme == .http, host != "localhost", host != "[::1]", !host.hasPrefix("127.") {
            findings.append(
                Finding(
                    subject: "files.s3.endpoint", problem: "files are sent without TLS and can be intercepted",
                    advice: "use an https:// endpoint, with files.s3.ca_file for a private CA"))
        }
        return findings
    }
}
