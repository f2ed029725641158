import ArgumentParser
import Glibc
import Node

extension TaskCommand {
    struct WorkerData: AsyncParsableCommand, TaskIDArgument {
        static let configuration = CommandConfiguration(
            commandName: "data", abstract: "Print the value that a worker returned as JSON, whatever its size.")
        @OptionGroup var options: ClientOptions
        @Argument(help: "Task ID.") var id: String
        @Option(help: "Step ID. Optional if the plan has one step.") var step: String?

        func run() async throws {
            var path = "/api/v1/tasks/\(id.percentEncoded)/data"
            if let step { path += "?step=\(step.percentEncoded)" }
            // A file or a pipe gets the exact bytes. A terminal gets them without control characters.
            let isTerminal = isatty(STDOUT_FILENO) == 1
            var collected: [UInt8] = []
            try await options.client().download(path) { piece in
                if isTerminal {
                    collected += piece
                } else if !Terminal.write(piece, to: STDOUT_FILENO), errno != EPIPE {
                    throw FileError.unwritable("the output", String(cString: strerror(errno)))
                }
            }
            if isTerminal { Terminal.output(String(decoding: collected, as: UTF8.self)) }
        }
    }
}
