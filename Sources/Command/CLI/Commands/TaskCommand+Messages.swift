import ArgumentParser
import JSON
import Node

extension TaskCommand {
    struct Messages: AsyncParsableCommand, TaskIDArgument {
        static let configuration = CommandConfiguration(
            abstract: "List the messages that were sent to a task.",
            discussion: "To remove one that has made the task fail: amas task resume ID --drop-message MESSAGE_ID")
        private static let previewCharacters = 60

        @OptionGroup var options: ClientOptions
        @Argument(help: "Task ID.") var id: String

        func run() async throws {
            let journal = try await TaskJournal.read(id, from: options.client(), kinds: ["message"])
            for note in journal.notes { Terminal.error(note) }
            guard options.output == .table else {
                return TaskPrinting.printJSON(JSONValue(members: ["messages": .array(journal.entries)]))
            }
            guard !journal.entries.isEmpty else { return Terminal.output("\(id) has no messages") }
            let rows = journal.entries.map { Self.row(of: $0) }
            Terminal.output(Terminal.table([["ID", "TOPIC", "STATUS", "SENT_BY", "SENT_AT", "VALUE"]] + rows))
        }

        private static func row(of entry: JSONValue) -> [String] {
            let value = entry["value"] ?? entry["value_preview"]
            let text = String(decoding: value?.written() ?? [], as: UTF8.self)
            let preview = text.count > previewCharacters ? "\(text.prefix(previewCharacters))…" : text
            let cells = ["id", "name", "status", "sent_by", "started_at"].map { TaskPrinting.plain(entry[$0]) }
            return cells + [preview]
        }
    }
}
