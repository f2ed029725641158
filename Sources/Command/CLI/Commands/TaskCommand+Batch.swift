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
                While the cluster is overloaded or limits the rate, it waits up to 30 seconds for progress. \
                Exit code 1 if a task was not accepted. Repeating the command with the same file and idempotency key \
                submits only the missing tasks.
                """)

        @Argument(help: "Bodies for POST /api/v1/tasks, one per line or as a JSON array; - for standard input.")
        var file: String
        @Option(name: .long, help: "Idempotency key that makes it safe to repeat the command (default: a random key).")
        var idempotencyKey: String?
        @OptionGroup var options: ClientOptions

        /// The idempotency key of a task depends only on its block and its position there, not on the sizes of others.
        private static let tasksPerBlock: Int = 1_000
        private static let bytesPerRequest: Int = 2 << 20
        /// Leaves room for the suffix that names the block.
        private static let keyBytes: Int = 245
        private static let patience: Duration = .seconds(30)

        func validate() throws {
            guard idempotencyKey?.utf8.count ?? 0 <= Self.keyBytes else {
                throw ValidationError("--idempotency-key can have at most \(Self.keyBytes) characters.")
            }
        }

        func run() async throws {
            let key: String = idempotencyKey ?? UUID().uuidString
            let retry: String = "to retry safely, pass --idempotency-key \(key)"
            let client: ClusterClient = try options.client()
            var rest: ArraySlice<Item> = try Self.items(in: InputFile.text(file))[...]
            var failures: Int = 0
            var lastProgress: ContinuousClock.Instant = .now
            while !rest.isEmpty {
                var outcomes: [JSONValue]
                do throws(CommandFailure) {
                    outcomes = try await Self.submit(Self.request(from: rest), key: key, to: client)
                } catch {
                    let isUntouched: Bool = rest.startIndex == 0 && [.usage, .access].contains(error.code)
                    throw isUntouched ? error : CommandFailure(code: error.code, message: "\(error.message); \(retry)")
                }
                let deferred: Int? = outcomes.firstIndex { [429, 503].contains($0["error"]?["status"]?.integerValue) }
                if deferred != 0 { lastProgress = .now }
                if let deferred, .now - lastProgress < Self.patience {
                    outcomes.removeSubrange(deferred...)
                    try await Task.sleep(for: .seconds(1))
                }
                for (item, outcome) in zip(rest, outcomes) { show(outcome, of: item) }
                failures += outcomes.count { $0["task_id"]?.stringValue == nil }
                rest = rest.dropFirst(outcomes.count)
            }
            guard failures == 0 else {
                throw CommandFailure(code: .failed, message: "\(failures) of the tasks were not accepted; \(retry)")
            }
        }

        /// Returns one outcome for each item.
        private static func submit(_ items: ArraySlice<Item>, key: String, to client: ClusterClient)
            async throws(CommandFailure) -> [JSONValue]
        {
            if let bytes = items.first?.bytes.count, bytes > bytesPerRequest {
                let error: JSONValue = ["status": 413, "detail": .string("the task is too large (\(bytes) bytes)")]
                return [["task_id": .null, "replayed": false, "error": error]]
            }
            let offset: Int = items.startIndex % tasksPerBlock
            let body: [UInt8] = JSONWriter.document { json in
                json.object { json in
                    json.field("tasks", array: { json in for item in items { json.raw(item.bytes) } })
                    if offset > 0 { json.field("offset", offset) }
                }
            }
            let header: HTTPHeader = HTTPHeader("idempotency-key", "\(key)-\(items.startIndex - offset)")
            let reply: JSONValue = try await client.request(.post, "/api/v1/tasks/batch", json: body, headers: [header])
                .body
            guard let outcomes = reply["tasks"]?.arrayValue, outcomes.count == items.count else {
                throw CommandFailure(code: .failed, message: "the response does not have an outcome for each task")
            }
            return outcomes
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
            return items.prefix(tasksPerBlock - items.startIndex % tasksPerBlock).prefix { item in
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
                    guard try read(Array(line), "line \(index + 1)")["tasks"] == nil else {
                        throw CommandFailure(
                            code: .usage,
                            message: "line \(index + 1): write one task per line, or a JSON array of tasks")
                    }
                    items.append(("line \(index + 1)", line))
                }
            }
            guard !items.isEmpty else { throw CommandFailure(code: .usage, message: "the file has no tasks") }
            return items
        }
    }
}
