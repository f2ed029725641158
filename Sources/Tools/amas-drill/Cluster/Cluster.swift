import Foundation
import Programs
import Synchronization

/// A running cluster on this machine, in a folder as `cluster/up` makes it.
final class Cluster: Sendable {
    let project: Project
    let folder: String
    let balancer: Endpoint
    /// The environment with which nodes are started.
    let settings: [String: String]
    let database: Database
    private let subnet: String?
    private let members = Mutex<[Node]>([])

    /// - Throws: `DrillError.refused` if the folder holds no cluster.
    init(folder: String, project: Project, settings: [String: String] = [:]) throws {
        let lines =
            (try? String(contentsOfFile: folder + "/cluster.env", encoding: .utf8))?.split(separator: "\n") ?? []
        func value(_ name: String) -> String {
            String(lines.first { $0.hasPrefix(name + "=") }?.dropFirst(name.count + 1) ?? "")
        }
        guard let url = URLComponents(string: value("AMAS_URL")), let host = url.host, let port = url.port,
            let database = Database(url: value("AMAS_PG"))
        else { throw DrillError.refused("no cluster in \(folder); start one with ./cluster/up") }
        self.project = project
        self.folder = folder
        self.settings = settings
        self.database = database
        balancer = Endpoint(host: host, port: port, key: value("AMAS_TOKEN"))
        subnet = try? String(contentsOfFile: folder + "/subnet", encoding: .utf8)
        nodes = Node.possible.filter { process(of: $0) != nil }
    }

    /// Those that run whenever no fault lasts.
    var nodes: [Node] {
        get { members.withLock { $0 } }
        set { members.withLock { $0 = newValue } }
    }

    // Addresses and ports are those of `cluster/lib/node.sh`.

    func folder(of node: Node) -> String { "\(folder)/nodes/\(node)" }
    func host(of node: Node) -> String { subnet.map { "\($0).\(node.number)" } ?? balancer.host }
    func peerAddress(of node: Node) -> String { "\(host(of: node)):\(balancer.port + 20 + node.number)" }

    func endpoint(of node: Node) -> Endpoint {
        Endpoint(host: host(of: node), port: balancer.port + node.number, key: balancer.key)
    }

    /// Runs a command of `amas` against this cluster.
    /// - Throws: `Script.Failure`.
    @discardableResult
    func amas(_ arguments: String...) async throws -> String {
        try await Script.run(
            [folder + "/amas"] + arguments,
            environment: ["AMAS_URL": "http://\(balancer.host):\(balancer.port)", "AMAS_TOKEN": balancer.key ?? ""],
            timeout: Limits.script)
    }

    /// Runs a script of `chaos/lib`.
    /// - Throws: `Script.Failure`.
    func script(_ name: String, _ arguments: String...) async throws {
        try await Script.run(["\(project.root)/chaos/lib/\(name)", folder] + arguments, timeout: Limits.script)
    }
}
