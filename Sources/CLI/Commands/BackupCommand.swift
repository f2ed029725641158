import ArgumentParser
import ClusterState
import Glibc
import Node
import Orchestration
import Raft
import RaftServer

struct BackupCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup",
        abstract: "Keep the replicated state outside the cluster, and make a cluster of it again.",
        discussion: """
            A backup has tasks, results, users, agents and settings as of one entry of the log. Older history is in PostgreSQL: \
            dump that after the backup. It has no private key and no provider's key, but all texts of tasks and the hashes of \
            passwords, unencrypted. To encrypt it: amas backup create - | age -r RECIPIENT >FILE
            """, subcommands: [Create.self, Verify.self, Restore.self])

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Fetch a backup with everything that the running cluster has acknowledged.",
            discussion: """
                Needs a quorum and the permission system:backup. The file appears only when all of it is verified and on disk, \
                and replaces none. --timeout limits a silence, not the whole transfer.
                """)
        @Argument(help: "A new file, a folder in which a dated one is made, or - for the standard output.")
        var file: String
        @OptionGroup var options: ClientOptions

        func run() async throws {
            guard file != "-" else { return try await pipe() }
            let isFolder = access("\(file)/.", F_OK) == 0
            let date = UTCTime.text(time(nil)).filter { $0 != "-" && $0 != ":" }
            let path = isFolder ? "\(file)/amas-\(date).backup" : file
            let draft = try CommandFailure.reporting { try DurableFile.Draft(of: path, mode: 0o600, force: false) }
            let state = try await fetch { try draft.append($0) }
            try CommandFailure.reporting { try draft.commit() }
            Terminal.output(BackupSummary(state: state).text(options.output, file: path))
        }

        private func pipe() async throws(CommandFailure) {
            guard isatty(STDOUT_FILENO) == 0 else {
                throw CommandFailure(
                    code: .usage, message: "a backup is not for a terminal: name a file, or use a pipe")
            }
            let state = try await fetch { bytes in
                guard Terminal.write(bytes, to: STDOUT_FILENO) else {
                    throw FileError.unwritable("the standard output", String(cString: strerror(errno)))
                }
            }
            Terminal.error(BackupSummary(state: state).text(options.output, file: file))
        }

        private func fetch(into write: ([UInt8]) throws -> Void) async throws(CommandFailure) -> ClusterState {
            var reader = BackupReader()
            try await options.client().download("/api/v1/system/backup") { bytes in
                try reader.append(bytes[...])
                try write(bytes)
            }
            return try CommandFailure.reporting { try reader.finish() }
        }
    }

    struct Verify: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Check every byte of a backup, load its state, and say what it holds. Needs no cluster.")
        @Argument(help: "The backup, or - for the standard input.") var file: String
        @Option(name: [.customShort("o"), .long], help: "How to print: table or json.")
        var output: OutputFormat = .table

        func run() throws {
            let state = try BackupCommand.read(file, supporting: Version.machine) { _ in }
            Terminal.output(BackupSummary(state: state).text(output, file: file))
        }
    }

    struct Restore: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Make the data folder of one node from a backup, when all nodes are lost.",
            discussion: """
                Restore PostgreSQL first. Run this on ONE node, in place of `amas init`: it becomes the only voter of a new \
                generation. Start it, and bring others in with empty folders: `amas init`, `amas cluster add`. What was accepted \
                after the backup is lost, so if a voter's folder is left use `amas recover-quorum` instead. The former members \
                must never run again with the folders that they have. Lists as `undone` the users, keys, logins and \
                tasks that PostgreSQL knows to have been changed, removed or cancelled since: do that again. PostgreSQL is only \
                read. All steps, and how to try a backup: docs/backup.md.
                """)
        @Argument(help: "The backup, or - for the standard input.") var file: String
        @OptionGroup var options: ConfigurationOptions
        @Flag(help: "Go on although PostgreSQL is empty or older than the backup.") var allowMissingHistory = false
        @Flag(help: "Go on although nodes are connected to PostgreSQL: gateways or dead machines of the lost cluster.")
        var allowConnectedNodes = false
        @Flag(help: "Compare the backup with the configuration and with PostgreSQL, and make no data folder.")
        var dryRun = false

        func run() async throws {
            let node = try options.load()
            var payloads: [BroughtPayload] = []
            let state = try BackupCommand.read(file, supporting: node.machineVersion) { payloads += $0 }
            let findings = try await RestoreTarget(
                backup: state, node: node, allowsMissingHistory: allowMissingHistory,
                allowsConnectedNodes: allowConnectedNodes
            ).check()
            Terminal.output(BackupSummary(state: state).text(.table, file: file))
            if let table = findings.table { Terminal.output(table) }
            guard !dryRun else { return }
            let server = node.raftServer()
            let address = server.peers[node.node] ?? server.advertised ?? server.listen
            let refounding = Refounding(
                node: node.node, name: node.name, peerAddress: "\(address)", generation: findings.generation,
                wallTimeMicroseconds: UInt64(time(nil)) * 1_000_000)
            try CommandFailure.reporting {
                try QuorumRecovery.restore(server, from: state, payloads: payloads, by: refounding)
            }
            Terminal.error(
                "node \(node.node) is the only voter of generation \(findings.generation): start it, then add the others "
                    + "with empty folders")
        }
    }

    private static func read(
        _ path: String, supporting version: UInt32, keeping keep: ([BroughtPayload]) -> Void
    ) throws(CommandFailure) -> ClusterState {
        let input = InputParts(path)
        var reader = BackupReader(supporting: version)
        while let part = try input.next() { keep(try CommandFailure.reporting { try reader.append(part) }) }
        return try CommandFailure.reporting { try reader.finish() }
    }
}
