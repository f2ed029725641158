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
        abstract: "Back up the replicated state, and restore a cluster from a backup.",
        discussion: """
            A backup contains the tasks, results, users, agents and settings at one log index. Older history is in \
            PostgreSQL: dump the database after the backup. A backup has no private keys or provider keys, but it \
            contains all task text and password hashes, unencrypted. To encrypt it: amas backup create - | age -r \
            RECIPIENT >FILE
            """, subcommands: [Create.self, Verify.self, Restore.self])

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Back up a running cluster, including all acknowledged writes.",
            discussion: """
                Requires a quorum and the permission system:backup. The file appears only after it is verified and on \
                disk, and never replaces an existing file. --timeout is an idle timeout, not a limit on the whole \
                transfer.
                """)
        @Argument(help: "New file, directory in which to create a dated file, or - for standard output.")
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
                    code: .usage, message: "refusing to write a backup to a terminal: specify a file, or use a pipe")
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
            abstract: "Verify a backup, load its state and print a summary. Works offline.")
        @Argument(help: "Backup file, or - for standard input.") var file: String
        @Option(name: [.customShort("o"), .long], help: "Output format: table or json.")
        var output: OutputFormat = .table

        func run() throws {
            let state = try BackupCommand.read(file, supporting: Version.machine) { _ in }
            Terminal.output(BackupSummary(state: state).text(output, file: file))
        }
    }

    struct Restore: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Restore one node's data directory from a backup, after all nodes are lost.",
            discussion: """
                Restore PostgreSQL first. Run this command on ONE node, instead of `amas init`: the node becomes the \
                only voter of a new generation. Start it, then add other nodes with empty data directories (`amas \
                init`, `amas cluster add`). Writes accepted after the backup are lost, so use `amas recover-quorum` \
                instead if any voter's data directory survives. Never start the former members with their old data \
                directories. The `undone` list shows every deletion, revocation, rejection and other change that, \
                according to PostgreSQL, followed the backup: repeat those changes. The command does not write \
                to PostgreSQL. For the full procedure and how to test a backup, see docs/backup.md.
                """)
        @Argument(help: "Backup file, or - for standard input.") var file: String
        @OptionGroup var options: ConfigurationOptions
        @Flag(help: "Continue even if PostgreSQL is empty or older than the backup.") var allowMissingHistory = false
        @Flag(help: "Continue even if nodes, such as gateways of the lost cluster, are connected to PostgreSQL.")
        var allowConnectedNodes = false
        @Flag(help: "Check the backup against the configuration and PostgreSQL without creating the data directory.")
        var dryRun = false

        func run() async throws {
            let node = try options.load()
            let payloads: BackupPayloads? = try CommandFailure.reporting {
                dryRun ? nil : try BackupPayloads(file, dataDirectory: node.dataFolder, supporting: node.machineVersion)
            }
            let state = try BackupCommand.read(file, supporting: node.machineVersion) { try payloads?.keepIfNeeded($0) }
            let findings = try await RestoreTarget(
                backup: state, node: node, allowsMissingHistory: allowMissingHistory,
                allowsConnectedNodes: allowConnectedNodes
            ).check()
            Terminal.output(BackupSummary(state: state).text(.table, file: file))
            if let table = findings.table { Terminal.output(table) }
            let finished = findings.laterOutcomes.count(where: \.hasFinished)
            if finished > 0 {
                Terminal.output("tasks that have finished since the backup and stay finished: \(finished)")
            }
            guard let payloads else { return }
            let server = node.raftServer()
            let address = server.peers[node.node] ?? server.advertised ?? server.listen
            var refounding = Refounding(
                node: node.node, name: node.name, peerAddress: "\(address)", generation: findings.generation,
                wallTimeMicroseconds: UInt64(time(nil)) * 1_000_000)
            refounding.laterOutcomes = findings.laterOutcomes
            try CommandFailure.reporting {
                try QuorumRecovery.restore(server, from: state, by: refounding) { try payloads.next() }
            }
            Terminal.error(
                """
                node \(node.node) is the only voter of generation \(findings.generation): start it, then add the other \
                nodes with empty data directories
                """
            )
        }
    }

    private static func read(
        _ path: String, supporting version: UInt32, keeping keep: (ArraySlice<UInt8>) throws -> Void
    ) throws(CommandFailure) -> ClusterState {
        let input = InputParts(path)
        var reader = BackupReader(supporting: version)
        while let part = try input.next() {
            try CommandFailure.reporting {
                try reader.append(part)
                try keep(part)
            }
        }
        return try CommandFailure.reporting { try reader.finish() }
    }
}
