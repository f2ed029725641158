import ArgumentParser
import Node
import Raft
import RaftServer

/// The one act by which a node gets a folder that founds a cluster. `serve` never makes one: an empty folder may be one that was wiped.
struct InitCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "init", abstract: "Create a new node's data directory. Run once, before the first start.",
        discussion:
            """
            Prints the directory and its incarnation. Changes nothing if the directory already belongs to a node. If a \
            member has lost its data directory, create a new one and run `amas cluster replace ID --incarnation …` \
            with its incarnation. The node waits until a cluster adds it. Use --new-cluster only for the initial \
            members of a new cluster.
            """
    )
    @OptionGroup var options: ConfigurationOptions
    @Flag(
        help:
            """
            Bootstrap a new cluster from `cluster.members`. Never use it after data loss: it would create a second \
            cluster.
            """
    )
    var newCluster = false

    func run() throws {
        let node = try options.load()
        guard !newCluster || !node.joins else {
            throw CommandFailure(
                code: .usage, message: "cluster.join is set: a joining node cannot bootstrap a new cluster")
        }
        var server = node.raftServer()
        if !newCluster { server.bootstrap = .empty }
        let incarnation: Incarnation
        do throws(ServerStartError) {
            incarnation = try server.makeNewFolder()
        } catch {
            throw CommandFailure(code: .failed, message: error.description)
        }
        Terminal.output("\(node.dataFolder)\nincarnation \(incarnation)")
    }
}
