import ArgumentParser
import Node
import Raft
import RaftServer

/// For a node in rescue mode: an entry of the log crashes whoever applies it.
struct RescueCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rescue",
        abstract: "Recover a node from rescue mode, entered after a log entry crashed it three times.",
        discussion: """
            A node in rescue mode serves /livez and /api/v1/health, which reports the entry, and does not take part in \
            the cluster. Either upgrade the node and `retry`, or `skip` the entry, which then has no effect, as if it \
            had been rejected. The choice takes effect at the next start.

            Skip the entry on every node that reports it, or on none. Nothing is committed until a majority of the \
            voters has passed the entry. A node that skips an entry which the others applied gets a state hash \
            mismatch and rejoins with a new data directory.
            """,
        subcommands: [Skip.self, Retry.self])

    struct Skip: ParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Skip the log entry.")
        @Argument(help: "Index of the entry, as reported by the node.") var index: UInt64
        @OptionGroup var options: ConfigurationOptions

        func run() throws {
            let node = try options.load()
            try RescueCommand.attempt { () throws(ServerStartError) in
                try Rescue.skip(LogIndex(index), folder: node.dataFolder)
            }
            Terminal.output(
                """
                \(node.name) will skip entry \(index) at its next start; do the same on every node that reports this \
                entry
                """
            )
        }
    }

    struct Retry: ParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Retry the log entry, for example after an upgrade.")
        @OptionGroup var options: ConfigurationOptions

        func run() throws {
            let node = try options.load()
            try RescueCommand.attempt { () throws(ServerStartError) in try Rescue.retry(folder: node.dataFolder) }
            Terminal.output("\(node.name) will retry the entry at its next start")
        }
    }

    private static func attempt(_ body: () throws(ServerStartError) -> Void) throws(CommandFailure) {
        do throws(ServerStartError) {
            try body()
        } catch {
            throw CommandFailure(code: .failed, message: error.description)
        }
    }
}
