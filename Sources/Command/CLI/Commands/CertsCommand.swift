import ArgumentParser
import Glibc
import Node
import Raft

struct CertsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "certs",
        abstract: "Create and inspect the TLS certificates that members use to authenticate each other.",
        subcommands: [Authority.self, Node.self, Inspect.self])

    struct Authority: ParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Create the cluster's certificate authority (CA).")
        @Option(name: .long, help: "Cluster ID.") var cluster: String
        @Option(name: .long, help: "Directory in which to write ca.crt and ca.key.") var directory: String
        @Flag(name: .long, help: "Overwrite existing files.") var force = false

        func run() throws {
            try CommandFailure.reporting {
                _ = try CertificateAuthority.create(
                    clusterID: cluster, directory: directory, force: force, now: time(nil))
                Terminal.output("\(directory)/ca.crt")
            }
        }
    }

    struct Node: ParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Create a node certificate.")
        @Option(name: .long, help: "Directory that contains the CA and receives the certificate.") var directory: String
        @Option(name: .long, help: "Node ID.") var id: UInt64
        @Option(name: .long, help: "DNS name or IP address of the node. Can be repeated.") var name: [String] = []
        @Flag(name: .long, help: "Overwrite existing files.") var force = false

        func run() throws {
            try CommandFailure.reporting {
                let authority = try CertificateAuthority.open(directory: directory)
                _ = try authority.issue(
                    nodeID: NodeID(id), names: name, directory: directory, force: force, now: time(nil))
                Terminal.output("\(directory)/node-\(id).crt")
            }
        }
    }

    struct Inspect: ParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Show the certificates in a directory.")
        @Option(name: .long, help: "Certificate directory.") var directory: String

        func run() throws {
            try CommandFailure.reporting {
                for report in try CertificateAuthority.inspect(directory: directory, now: time(nil)) {
                    Terminal.output("\(report)")
                }
            }
        }
    }
}
