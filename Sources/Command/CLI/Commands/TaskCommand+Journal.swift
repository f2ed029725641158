import ArgumentParser
import Egress
import JSON
import Node

extension TaskCommand {
    struct Explain: AsyncParsableCommand, TaskIDArgument {
        static let configuration = CommandConfiguration(
            abstract: "Print a task's timeline: attempts, checkpoints, approvals, model calls and tool calls.",
            discussion: "With -o json, it prints the task's executions, and its journal without log lines.")
        @OptionGroup var options: ClientOptions
        @Argument(help: "Task ID.") var id: String
        @Flag(help: "Print whole values and prompts instead of their start.") var full = false

        func run() async throws {
            let client = try options.client()
            let path = "/api/v1/tasks/\(id.percentEncoded)"
            let task = try await client.request(.get, path).body
            var executions = try await client.list("\(path)/executions", "executions").objectValue ?? [:]
            // Nodes of an earlier release have no journal. The executions and the events still explain the task.
            var journal = TaskJournal()
            var notes: [String] = []
            do throws(CommandFailure) {
                journal = try await TaskJournal.readWithoutLog(id, from: client)
                executions["journal"] = journal.json
                notes = journal.notes
            } catch {
                notes = ["cannot read the task's journal: \(error.message)"]
            }
            guard options.output == .table else { return TaskPrinting.printJSON(JSONValue(members: executions)) }
            let events = try? await client.list("\(path)/events", "events")
            if events?["partial"]?.boolValue != false {
                notes.append("approval decisions may be missing: some of the task's events are unavailable")
            }
            let timeline = TaskTimeline(
                task: task, executions: executions["executions"]?.arrayValue ?? [],
                events: events?["events"]?.arrayValue ?? [], journal: journal, showsAll: full)
            Terminal.output(timeline.text)
            await TaskReport(task: task, client: client).printFailedChildren()
            if let hint = TaskPrinting.failureHint(task) { notes.append("\n\(hint)") }
            for note in notes { Terminal.error(note) }
        }
    }

    struct Logs: AsyncParsableCommand, TaskIDArgument {
        static let configuration = CommandConfiguration(
            abstract: "Print a task's journal with the log lines of its agents.",
            discussion: """
                With -o json, each entry is one line; with --follow, an entry is printed again when its status changes. \
                --follow has no time limit, and its exit code is 1 if the task failed or was cancelled.
                """)
        @OptionGroup var options: ClientOptions
        @Argument(help: "Task ID.") var id: String
        @Flag(name: [.customShort("f"), .long], help: "Print new entries until the task finishes.") var follow = false
        @Flag(help: "Print whole values and prompts instead of their start.") var full = false

        func run() async throws {
            var following = JournalFollowing(
                client: try options.client(), taskID: id, format: options.output, showsAll: full)
            guard follow else { return try await following.printNewEntries() }
            let task = try await following.run()
            try TaskPrinting.checkSuccess(task)
        }
    }
}
