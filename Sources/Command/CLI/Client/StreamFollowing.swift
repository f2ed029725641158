import Egress
import Glibc
import JSON
import Node

/// Reads a task's stream until the task finishes, and prints it.
struct StreamFollowing {
    enum Printing { case live, atEnd, never }

    private static let pollInterval = Duration.milliseconds(30)

    let client: ClusterClient
    let taskID: String
    let options: ClientOptions
    var printing = Printing.live

    /// - Returns: the last page, which has the task's status, and the emitted values that refer to files; nil if the
    ///   output's reader has stopped.
    func run(from offset: UInt32 = 0) async throws -> (page: JSONValue, hasText: Bool, fileValues: [JSONValue])? {
        let approvals = AwaitedApprovals(client: client, taskID: taskID)
        var hasText = false
        var files = EmittedFiles()
        var printer = StreamPrinter(printsJSON: options.output == .json)
        defer { printer.endLine() }
        var cursor = "\(offset)"
        while true {
            let page = try await client.request(
                .get, "/api/v1/tasks/\(taskID.percentEncoded)/stream?consistency=strong&from=\(cursor.percentEncoded)",
                headers: [HTTPHeader("prefer", "wait=\(min(2, options.timeout / 2))")]
            ).body
            if printing != .never { printer.add(page, keepsMarkers: options.output == .json && printing == .live) }
            if printing == .live || page["status"] != nil {
                guard try printer.flush() else { return nil }
            }
            let items = page["items"]?.arrayValue ?? []
            hasText = hasText || items.contains { $0["value"]?.stringValue != nil }
            files.add(page)
            if page["status"] != nil { return (page, hasText, files.values) }
            if items.isEmpty { await approvals.look() }
            cursor = page["cursor"]?.stringValue ?? cursor
            try await Task.sleep(for: Self.pollInterval)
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
