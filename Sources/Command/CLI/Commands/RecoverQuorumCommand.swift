import ArgumentParser
import Node
import Orchestration
import Raft
import RaftServer

/// The last resort: more voters are lost for good than the cluster tolerates.
struct RecoverQuorumCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "recover-quorum",
        abstract: "Make a stopped node the only voter, after a majority of the voters is permanently lost.",
        discussion: """
            All data that only the lost voters had is lost, including accepted tasks. Run this command on the survivor \
            whose log has the highest term, then the highest index: without --confirm it prints both and changes \
            nothing in the log. Never start the former members with their old data directories. Afterwards start the \
            node, and add other nodes with empty data directories (`amas init`, `amas cluster add`).
            """)
    @OptionGroup var options: ConfigurationOptions
    @Flag(help: "Perform the recovery.") var confirm = false

    func run() throws {
        let server = try options.load().raftServer()
        let report: QuorumRecovery
        do throws(ServerStartError) {
            report = confirm ? try QuorumRecovery.run(server) : try QuorumRecovery.inspect(server)
        } catch {
            throw CommandFailure(code: .failed, message: error.description)
        }
        let others = report.membership.voters.filter { $0 != server.node }.map { "\($0)" }.joined(separator: ", ")
        Terminal.output(
            "log     term \(report.last.term) index \(report.last.index)\nothers  \(others.isEmpty ? "none" : others)")
        Terminal.error(
            confirm
                ? """
                node \(server.node) is now the only voter: start it, and never start the other members with their old \
                data directories
                """
                : """
                the log is unchanged; --confirm makes node \(server.node) the only voter and discards the entries that \
                only the others have
                """
        )
    }
}
