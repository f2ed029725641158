import Foundation

struct TransferLeadership: Fault {
    static let name = "transfer_leadership"
    static let summary = "the leader transfers leadership"
    static let takesTargets = false
    let needs: Set<Facility> = []

    init(_ fields: Fields) {}

    func inject(_ injection: Injection) async throws {
        try await injection.cluster.amas("cluster", "transfer-leadership")
    }
}

struct ReplaceMember: Fault {
    static let name = "replace_member"
    static let summary = "a new node permanently replaces the target"

    init(_ fields: Fields) {}

    func inject(_ injection: Injection) async throws {
        let cluster = injection.cluster
        for old in injection.targets {
            let unused = Node.possible.first { !FileManager.default.fileExists(atPath: cluster.folder(of: $0)) }
            guard let new = unused else { throw DrillError.failed("all \(Node.possible.count) node names are used up") }
            try await cluster.start([new], joining: true)
            try await cluster.amas(
                "cluster", "replace", "\(old.number)", "--with", "\(new.number)", "--peer",
                cluster.peerAddress(of: new),
                "--timeout", "\(Limits.wait.components.seconds)")
            cluster.nodes = cluster.nodes.filter { $0 != old } + [new]
            try await cluster.waitForEnd(of: [old])
            injection.journal.note("\(new) has replaced \(old)")
        }
    }
}

struct Wipe: Fault {
    static let name = "wipe"
    static let summary = "SIGKILL, and the data directory is deleted; the rollback readmits the member with a new one"

    init(_ fields: Fields) {}

    func inject(_ injection: Injection) async throws {
        try await injection.stopTargets()
        for node in injection.targets {
            try FileManager.default.removeItem(atPath: injection.cluster.folder(of: node) + "/data")
            injection.rollback.add { try await Self.readmit(node, to: injection.cluster) }
        }
    }

    /// As the README tells an operator to.
    private static func readmit(_ node: Node, to cluster: Cluster) async throws {
        let output = try await cluster.amas("init", "--config", cluster.folder(of: node) + "/amas.yaml")
        guard let incarnation = output.firstMatch(of: /(?m)^incarnation (\S+)/).map({ String($0.1) }) else {
            throw DrillError.failed("amas init printed no incarnation: \(output)")
        }
        async let vote = cluster.amas(
            "cluster", "replace", "\(node.number)", "--incarnation", incarnation,
            "--timeout", "\(Limits.wait.components.seconds)")
        try await wait(for: "the cluster to expect \(node)") {
            await cluster.views().flatMap(\.members).contains {
                $0.waitsFor?.hasPrefix("\(node) is unreachable") == true
            }
        }
        try await cluster.start([node])
        _ = try await vote
    }
}
