import ArgumentParser
import ClusterState
import Logging
import Node
import Orchestration
import Postgres
import Raft
import RaftServer
import Storage

/// The last resort: more voters are lost for good than the cluster tolerates.
struct RecoverQuorumCommand: AsyncParsableCommand {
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

    func run() async throws {
        let node = try options.load()
        let server = node.raftServer()
        let report: QuorumRecovery
        do throws(ServerStartError) {
            let found = try QuorumRecovery.inspect(server)
            let outcomes = await laterOutcomes(after: found.state, node)
            report = confirm ? try QuorumRecovery.run(server, laterOutcomes: outcomes) : found.report
            let finished = outcomes.count(where: \.hasFinished)
            if finished > 0 { Terminal.error("tasks that have finished since and stay finished: \(finished)") }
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

    /// A cluster must be recoverable while PostgreSQL is down, so a failure is only a warning.
    private func laterOutcomes(after state: ClusterState, _ node: NodeConfiguration) async -> [LaterOutcome] {
        guard state.supportsRewrites, let url = node.postgres, let cluster = ClusterIdentity(state) else { return [] }
        var pool: PostgresPool?
        var outcomes: [LaterOutcome] = []
        do {
            let opened = PostgresPool(
                configuration: try PostgresConfiguration(connectionString: url), connections: 1,
                logger: Logger(label: "amas.recovery") { _ in SwiftLogNoOpLogHandler() })
            pool = opened
            outcomes = try await LaterOutcome.read(after: state, from: opened, of: cluster)
        } catch {
            Terminal.error(
                "warning: cannot read PostgreSQL, so tasks that finished after this log's end will run again: \(error)")
        }
        await pool?.close()
        return outcomes
    }
}
