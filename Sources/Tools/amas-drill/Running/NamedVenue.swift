import Foundation

/// A cluster that somebody started with `cluster/up`, and wants to keep.
struct NamedVenue: Venue {
    private let cluster: Cluster
    /// Locked while it is open.
    private let lock: FileHandle

    /// - Parameters:
    ///   - confirmation: must be the cluster's id.
    ///   - maxNodes: how many may be hit at one time; nil for a minority of the voters.
    /// - Throws: `DrillError.refused` unless all drills may run there.
    init(for suite: Suite, project: Project, folder: String, confirmation: String?, maxNodes: Int?) async throws {
        cluster = try Cluster(folder: URL(fileURLWithPath: folder).resolvingSymlinksInPath().path, project: project)
        guard let view = await cluster.views().first else { throw DrillError.refused("no node in \(folder) responds") }
        let minority = Targets.minority.count(of: view.members.count { $0.role == "voter" })
        for drill in suite.drills { try Self.admit(drill, nodes: cluster.nodes.count, maxNodes: maxNodes ?? minority) }
        guard confirmation == view.clusterId else {
            throw DrillError.refused(
                "this stops nodes of \(view.clusterId) and leaves tasks in it; to continue, add --confirm \(view.clusterId)"
            )
        }
        let descriptor = open(cluster.folder + "/drill.lock", O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw DrillError.refused("\(folder) cannot be written") }
        lock = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
        guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else {
            throw DrillError.refused("another drill is running in \(folder)")
        }
    }

    /// - Throws: `DrillError.refused` if the drill needs a sandbox, or exceeds the blast radius.
    static func admit(_ drill: Drill, nodes: Int, maxNodes: Int) throws {
        guard drill.facilities.isEmpty else {
            throw DrillError.refused("\(drill.name) needs a dedicated cluster; run it without --cluster")
        }
        for step in drill.method where step.blastRadius(nodes: nodes) > maxNodes {
            throw DrillError.refused(
                "\(drill.name): \(step.label) affects \(step.blastRadius(nodes: nodes)) nodes at once, "
                    + "and --max-nodes allows \(maxNodes)")
        }
    }

    func run(_ drill: Drill, into folder: DrillFolder) async throws {
        try await DrillRunner(drill: drill, cluster: cluster, folder: folder).run()
    }
}
