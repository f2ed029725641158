import ArgumentParser
import Egress
import Glibc
import JSON
import Node

extension TaskCommand {
    struct Stream: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Print what a task's agents emit, until the task finishes.",
            discussion: """
                Strings are printed as text, and other values as lines of JSON. If a new attempt discards printed items, \
                a note on standard error says so. With -o json, each item, marker and reset is one line. There is no \
                time limit, and the exit code is 1 if the task failed or was cancelled.
                """)
        private static let pollInterval = Duration.milliseconds(30)

        @OptionGroup var options: ClientOptions
        @Argument(help: "Task ID.") var id: String
        @Option(help: "Offset of the first item.") var from: UInt32 = 0
        @Flag(
            name: .customLong("final"),
            help: "Wait until the task finishes, then print only the items that were not discarded.")
        var printsFinal = false

        func run() async throws {
            let client = try options.client(waitingFor: "the task's output")
            let approvals = AwaitedApprovals(client: client, taskID: id)
            var hasOutput = false
            var printer = StreamPrinter(printsJSON: options.output == .json)
            defer { printer.endLine() }
            var cursor = "\(from)"
            while true {
                let page = try await client.request(
                    .get, "/api/v1/tasks/\(id.percentEncoded)/stream?consistency=strong&from=\(cursor.percentEncoded)",
                    headers: [HTTPHeader("prefer", "wait=\(min(2, options.timeout / 2))")]
                ).body
                printer.add(page, keepsMarkers: options.output == .json && !printsFinal)
                if !printsFinal || page["status"] != nil {
                    guard try printer.flush() else { return }
                }
                if page["status"] != nil { return try TaskPrinting.checkSuccess(page) }
                hasOutput = hasOutput || page["items"]?.arrayValue?.isEmpty == false
                if !hasOutput { approvals.noteMissingWorker(in: await approvals.progress()) }
                cursor = page["cursor"]?.stringValue ?? cursor
                try await Task.sleep(for: Self.pollInterval)
            }
        }
    }
}

/// Applies markers to the items that have not been printed yet, and reports those that come too late.
private struct StreamPrinter {
    let printsJSON: Bool
    var pending: [JSONValue] = []
    var printedParts: Set<Double?> = []
    var isInLine = false

    mutating func add(_ page: JSONValue, keepsMarkers: Bool) {
        if let reset = page["reset"]?.stringValue {
            pending = keepsMarkers ? [["reset": .string(reset)]] : []
            printedParts = []
            note(reset == "truncated" ? "earlier items are no longer kept" : "the stream starts again")
        }
        for item in page["items"]?.arrayValue ?? [] {
            guard item["discard"] != nil, !keepsMarkers else {
                pending.append(item)
                continue
            }
            let part = item["part"]?.numberValue
            pending.removeAll { $0["part"]?.numberValue == part }
            if printedParts.contains(part) { note("unfinished output above was discarded") }
        }
    }

    /// Returns false if the output's reader has stopped, as `head` does.
    mutating func flush() throws(CommandFailure) -> Bool {
        var output = ""
        for item in pending {
            printedParts.insert(item["part"]?.numberValue)
            let value = printsJSON ? item : item["value"] ?? .null
            let text =
                value.stringValue ?? "\(isInLine ? "\n" : "")\(Terminal.printable(json: value.written()))\n"
            output += text
            if let last = text.utf8.last { isInLine = last != UInt8(ascii: "\n") }
        }
        pending = []
        if Terminal.write(Array(Terminal.printable(output).utf8), to: STDOUT_FILENO) { return true }
        guard errno != EPIPE else { return false }
        throw CommandFailure(code: .failed, message: "cannot write the output: \(String(cString: strerror(errno)))")
    }

    mutating func endLine() {
        if isInLine { Terminal.output("") }
        isInLine = false
    }

    private mutating func note(_ text: String) {
        endLine()
        Terminal.error("[\(text)]")
    }
}
