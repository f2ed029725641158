import ArgumentParser
import Egress
import JSON

struct QuotasCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "quotas", abstract: "Show your use of each quota, and your tasks that store most.")
    @OptionGroup var options: ClientOptions

    func run() async throws {
        let body: JSONValue = try await options.client().request(.get, "/api/v1/quotas").body
        guard options.output == .table else { return TaskPrinting.printJSON(body) }
        let quotas: [[String]] = (body["quotas"]?.arrayValue ?? []).map { quota in
            let isSize: Bool = quota["unit"]?.stringValue == "bytes"
            return [
                TaskPrinting.plain(quota["name"]), amount(quota["used"], isSize: isSize),
                amount(quota["limit"], isSize: isSize),
            ]
        }
        Terminal.output(Terminal.table([["QUOTA", "USED", "LIMIT"]] + quotas))
        let tasks: [[String]] = (body["largest_tasks"]?.arrayValue ?? []).map { task in
            [
                TaskPrinting.plain(task["task_id"]), amount(task["value_bytes"], isSize: true),
                amount(task["log_bytes"], isSize: true), amount(task["history_bytes"], isSize: true),
            ]
        }
        guard !tasks.isEmpty else { return }
        Terminal.output("")
        Terminal.output(Terminal.table([["TASK", "LARGE VALUES", "LOG LINES", "HISTORY"]] + tasks))
    }

    private func amount(_ value: JSONValue?, isSize: Bool) -> String {
        guard let number = value?.integerValue else { return "unknown" }
        return isSize ? Terminal.size(Int(number)) : "\(number)"
    }
}
