import ArgumentParser
import Egress
import FoundationEssentials
import Glibc
import JSON
import Node

/// A collection of the API that the commands list, show and change.
struct Resource: Sendable {
    static let showNote = "Without -o, it prints text on a terminal, and JSON to a pipe or a file."

    /// As in the path, and in a page of the list.
    let name: String
    /// The columns of the table: heading, and the path of the value.
    let columns: [(title: String, path: String)]

    func path(_ reference: String? = nil) -> String {
        "/api/v1/\(name)" + (reference.map { "/\($0.percentEncoded)" } ?? "")
    }

    func list(_ options: ClientOptions) async throws {
        print(page: try await options.client().list(path(), name), options)
    }

    func print(page: JSONValue, _ options: ClientOptions) {
        guard options.output == .table else { return TaskPrinting.printJSON(page) }
        printTable(page[name]?.arrayValue ?? [])
    }

    func print(_ item: JSONValue, _ options: ClientOptions) {
        if options.output == .table { printTable([item]) } else { TaskPrinting.printJSON(item) }
    }

    func show(_ reference: String, _ options: ClientOptions) async throws {
        let item = try await options.client().request(.get, path(reference)).body
        // Scripts for earlier releases read JSON without asking for it.
        switch options.format ?? (isatty(STDOUT_FILENO) == 1 ? .table : .json) {
        case .table: Terminal.output(Outline.text(item))
        case .json: TaskPrinting.printJSON(item)
        }
    }

    func change(_ reference: String, _ body: JSONValue, _ options: ClientOptions) async throws {
        print(try await options.client().request(.patch, path(reference), body: body).body, options)
    }

    func remove(_ reference: String, _ options: ClientOptions) async throws {
        _ = try await options.client().request(.delete, path(reference))
    }

    private func printTable(_ items: [JSONValue]) {
        let rows = items.map { item in
            columns.map { column in
                let value = column.path.split(separator: ".").reduce(Optional(item)) { value, name in
                    Int(name).flatMap { value?[$0] } ?? value?[String(name)]
                }
                let seconds = column.path.hasSuffix("_seconds") ? value?.numberValue : nil
                return seconds.map(Outline.duration) ?? String(TaskPrinting.plain(value).prefix(100))
            }
        }
        Terminal.output(Terminal.table([columns.map(\.title)] + rows))
    }
}

extension ClusterClient {
    /// A POST that is safe to repeat on another node.
    func postOnce(
        _ path: String, _ body: JSONValue = [:], key: String? = nil
    ) async throws(CommandFailure) -> JSONValue {
        try await request(.post, path, body: body, headers: [HTTPHeader("idempotency-key", key ?? UUID().uuidString)])
            .body
    }
}

extension InputFile {
    /// A JSON object from a file; `-` is the standard input.
    static func object(_ path: String) throws(CommandFailure) -> [String: JSONValue] {
        guard let members = JSONValue.read(Array(try text(path).utf8))?.objectValue else {
            throw CommandFailure(
                code: .usage, message: "\(path == "-" ? "the standard input" : path) is not a JSON object")
        }
        return members
    }
}
