import ArgumentParser
import Egress
import FoundationEssentials
import JSON
import Node
import TextEncoding

extension TaskCommand {
    struct Batch: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Submit many tasks from a file.",
            discussion: """
                Prints the ID of each accepted task, or with -o json the outcome of each task, in the order of the file. \
                Exit code 1 if a task was not accepted. Repeating the command with the same file and idempotency key \
                submits only the missing tasks.
                """)

        @Argument(help: "Bodies for POST /api/v1/tasks, one per line or as a JSON array; - for standard input.")
        var file: String
        @Option(name: .long, help: "Idempotency key that makes it safe to repeat the command (default: a random key).")
        var idempotencyKey: String?
        @OptionGroup var options: ClientOptions

        private static let tasksPerRequest: Int = 1_000
        private static let bytesPerRequest: Int = 2 << 20

        func run() async throws {
            let key: String = idempotencyKey ?? UUID().uuidString
            let retry: String = "to retry safely, pass --idempotency-key \(key)"
            let client: ClusterClient = try options.client()
            var rest: ArraySlice<Item> = try Self.items(in: InputFile.text(file))[...]
            var failures: Int = 0
            while !rest.isEmpty {
                let items: ArraySlice<Item> = Self.request(from: rest)
                rest = rest.dropFirst(items.count)
                let body: [UInt8] = JSONWriter.document { json in
                    json.object { $0.field("tasks", array: { json in for item in items { json.raw(item.bytes) } }) }
                }
                let reply: JSONValue
                do throws(CommandFailure) {
                    let header: HTTPHeader = HTTPHeader("idempotency-key", "\(key)-\(items.startIndex)")
                    reply = try await client.request(.post, "/api/v1/tasks/batch", json: body, headers: [header]).body
                } catch {
                    throw CommandFailure(code: error.code, message: "\(error.message); \(retry)")
                }
                let outcomes: [JSONValue] = reply["tasks"]?.arrayValue ?? []
                for (item, outcome) in zip(items, outcomes) { show(outcome, of: item) }
                failures += Int(reply["failed"]?.integerValue ?? 0)
            }
            guard failures == 0 else {
                throw CommandFailure(code: .failed, message: "\(failures) of the tasks were not accepted; \(retry)")
            }
        }

        private func show(_ outcome: JSONValue, of item: Item) {
            if options.output == .json { return TaskPrinting.printJSON(outcome) }
            if let id = outcome["task_id"]?.stringValue { return Terminal.output(id) }
            let problem: JSONValue? = outcome["error"]
            let fields: [String] = (problem?["errors"]?.arrayValue ?? []).map {
                "\(TaskPrinting.plain($0["field"])): \(TaskPrinting.plain($0["message"]))"
            }
            let reason: String = TaskPrinting.plain(problem?["detail"] ?? problem?["title"])
            Terminal.error("\(item.name): \(fields.isEmpty ? reason : fields.joined(separator: "; "))")
        }

        private typealias Item = (name: String, bytes: ArraySlice<UInt8>)

        private static func request(from items: ArraySlice<Item>) -> ArraySlice<Item> {
            var bytes: Int = 0
            return items.prefix(tasksPerRequest).prefix { item in
                defer { bytes += item.bytes.count + 1 }
                return bytes == 0 || bytes + item.bytes.count <= bytesPerRequest
            }
        }

        /// Checks the whole file, so that a broken one submits nothing.
        private static func items(in text: String) throws(CommandFailure) -> [Item] {
            func read(_ bytes: [UInt8], _ name: String) throws(CommandFailure) -> JSONNode {
                do throws(JSONError) {
                    return try JSONReader.read(
                        bytes, limits: JSONLimits(stringBytes: .max, values: .max, takesNUL: true))
                } catch {
                    throw CommandFailure(code: .usage, message: "\(name) is not valid JSON: \(error.explanation)")
                }
            }
            let bytes: [UInt8] = Array(text.utf8)
            var items: [Item] = []
            if text.trimmed.hasPrefix("["), case .array(let elements) = try read(bytes, "the file").value {
                items = elements.enumerated().map { ("task \($0 + 1)", bytes[$1.range]) }
            } else {
                for (index, line) in bytes.split(separator: 10, omittingEmptySubsequences: false).enumerated()
                where line.contains(where: { $0 > 32 }) {
                    _ = try read(Array(line), "line \(index + 1)")
                    items.append(("line \(index + 1)", line))
                }
            }
            guard !items.isEmpty else { throw CommandFailure(code: .usage, message: "the file has no tasks") }
            return items
        }
    }
}
