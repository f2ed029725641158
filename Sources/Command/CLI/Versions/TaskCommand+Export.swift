import ArgumentParser
import Glibc
import Node

extension TaskCommand {
    struct Export: AsyncParsableCommand, TaskIDArgument {
        static let configuration = CommandConfiguration(
            abstract: "Save an unfinished or failed task for Environment.replay of amas.testing.",
            discussion: """
                The export has unredacted parameters, checkpoints and messages, so only you can read the file. It \
                needs the rights to control the task and to work on its queue, and is audited.
                """)
        @OptionGroup var options: ClientOptions
        @Argument(help: "Task ID.") var id: String
        @Option(help: "File to create, which must not exist; - for standard output (default: ID.json).")
        var file: String?

        func run() async throws {
            let client = try options.client()
            let route = "/api/v1/tasks/\(id.percentEncoded)/export"
            let path = file ?? "\(id.percentEncoded).json"
            if path == "-" {
                return try await client.download(route) { bytes in
                    guard Terminal.write(bytes, to: STDOUT_FILENO) else {
                        throw FileError.unwritable("the standard output", String(cString: strerror(errno)))
                    }
                }
            }
            let draft = try CommandFailure.reporting { try DurableFile.Draft(of: path, mode: 0o600, force: false) }
            try await client.download(route) { try draft.append($0) }
            try CommandFailure.reporting { try draft.commit() }
            Terminal.error("wrote \(path)")
        }
    }
}
