import ArgumentParser
import Egress
import JSON
import Node

extension TaskCommand {
    struct Children: AsyncParsableCommand, TaskIDArgument {
        static let configuration = CommandConfiguration(
            abstract: "Print the descendants of a task as a tree, with their cost and errors.",
            discussion: "A cost includes the descendants. With -o json, it prints only the task's own children.")
        @OptionGroup var options: ClientOptions
        @Argument(help: "Task ID.") var id: String

        func run() async throws {
            let client = try options.client()
            guard options.output == .table else { return TaskPrinting.printJSON(try await children(of: id, client)) }
            let rows = try await rows(under: id, indent: "", client)
            guard !rows.isEmpty else { return Terminal.output("\(id) has no children") }
            Terminal.output(Terminal.table([["ID", "STATUS", "TYPE", "COST_USD", "TITLE", "ERROR"]] + rows))
        }

        private func children(of parent: String, _ client: ClusterClient) async throws(CommandFailure) -> JSONValue {
            try await client.list("/api/v1/tasks/\(parent.percentEncoded)/children?limit=500", "children")
        }

        private func rows(under parent: String, indent: String, _ client: ClusterClient) async throws(CommandFailure)
            -> [[String]]
        {
            var table: [[String]] = []
            for child in try await children(of: parent, client)["children"]?.arrayValue ?? [] {
                let id = TaskPrinting.plain(child["task_id"])
                let error = TaskPrinting.listedError(of: child)
                let cells = [
                    indent + id, TaskPrinting.status(of: child), TaskPrinting.plain(child["task_type"]),
                    TaskPrinting.costWithChildren(child), TaskPrinting.plain(child["title"]),
                ]
                table.append(error.isEmpty ? cells : cells + [error])
                if child["children"]?.integerValue != 0 {
                    table += try await rows(under: id, indent: indent + "  ", client)
                }
            }
            return table
        }
    }
}
