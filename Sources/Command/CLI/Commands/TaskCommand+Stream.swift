import ArgumentParser
import Node

extension TaskCommand {
    struct Stream: AsyncParsableCommand, TaskIDArgument {
        static let configuration = CommandConfiguration(
            abstract: "Print what a task's agents emit, until the task finishes.",
            discussion: """
                Strings are printed as text, and other values as lines of JSON. If a new attempt discards printed items, \
                a note on standard error says so. With -o json, each item, marker and reset is one line. There is no \
                time limit, and the exit code is 1 if the task failed or was cancelled.
                """)

        @OptionGroup var options: ClientOptions
        @Argument(help: "Task ID.") var id: String
        @Option(help: "Offset of the first item.") var from: UInt32 = 0
        @Flag(
            name: .customLong("final"),
            help: "Wait until the task finishes, then print only the items that were not discarded.")
        var printsFinal = false

        func run() async throws {
            let client = try options.client(waitingFor: "the task's output")
            let following = StreamFollowing(
                client: client, taskID: id, options: options, printing: printsFinal ? .atEnd : .live)
            if let end = try await following.run(from: from) { try TaskPrinting.checkSuccess(end.page) }
        }
    }
}
