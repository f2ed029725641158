import ArgumentParser
import Egress
import JSON
import Node

extension ClusterCommand {
    struct AcceptRollback: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Continue from data directories that are older than PostgreSQL, as after a restore.",
            discussion: """
                A cluster whose directories come from volume snapshots starts no work until this command has run. \
                Tasks that PostgreSQL has as finished stay finished, and conversations continue from PostgreSQL's copy. \
                The `undone` list shows the changes to repeat. The new generation locks any other cluster out of the \
                database, so never run this on a copy of a cluster that still uses it. See docs/backup.md.
                """)
        @OptionGroup var options: ClientOptions
        @Flag(help: "Print what would be kept and undone, and change nothing.") var dryRun = false

        func run() async throws {
            let plan = try await options.client().request(
                .post, "/api/v1/cluster/accept-rollback", body: ["dry_run": .bool(dryRun)]
            ).body
            switch options.output {
            case .json: TaskPrinting.printJSON(plan)
            case .table:
                let rows = (plan["undone"]?.arrayValue ?? []).map { change in
                    ["undone"] + ["time", "actor", "action", "resource"].map { TaskPrinting.plain(change[$0]) }
                }
                if !rows.isEmpty { Terminal.output(Terminal.table(rows)) }
                let finished = TaskPrinting.plain(plan["finished_tasks"])
                Terminal.output("tasks that have finished since and stay finished: \(finished)")
            }
            guard !dryRun else { return }
            Terminal.error(
                """
                the cluster continues in generation \(TaskPrinting.plain(plan["generation"])); next, run \
                `amas conversations accept-loss --all` and `amas automation resume`
                """)
        }
    }
}
