import ArgumentParser
import Egress

extension TaskCommand {
    struct Delete: AsyncParsableCommand, TaskIDListArgument {
        static let configuration = CommandConfiguration(
            abstract: "Delete finished tasks with their results, events, findings and deliveries.",
            discussion: """
                A deletion cannot be undone. The tasks' audit records stay. To delete tasks by age, set the cluster setting \
                task_retention_days.
                """)
        @OptionGroup var options: ClientOptions
        @Argument(help: ArgumentHelp("Task IDs. The command stops at the first that fails.", valueName: "id"))
        var ids: [String]

        func run() async throws {
            let client = try options.client()
            for id in ids {
                _ = try await client.request(.delete, "/api/v1/tasks/\(id.percentEncoded)")
                Terminal.error("deleted \(id)")
            }
        }
    }
}
