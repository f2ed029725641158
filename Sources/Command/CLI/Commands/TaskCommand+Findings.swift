import ArgumentParser
import Egress
import Glibc
import JSON
import Node

enum ReportFormat: String, ExpressibleByArgument, CaseIterable {
    case table, json, sarif
}

extension TaskCommand {
    struct Findings: AsyncParsableCommand, TaskIDArgument {
        static let configuration = CommandConfiguration(
            abstract: "List all findings of a task, including those that did not fit in its report.")
        @Argument(help: "Task ID.") var id: String
        @Option(help: "Only these severities, separated by commas.") var severity: String?
        @Option(help: "Only these file roles, separated by commas, such as product,test.") var role: String?
        @Option(help: "Only rules that start with this text.") var rule: String?
        @Option(help: "Only paths that start with this text.") var path: String?
        @Option(help: "With -o sarif: the local path that was uploaded. Paths then start at its repository's root.")
        var uploadedFrom: String?
        @Option(help: "The cluster's URL; separate several with commas (default: $AMAS_URL).") var url: String?
        @Option(help: "A file with the API key (default: $AMAS_TOKEN, then the login).") var tokenFile: String?
        @Option(name: [.customShort("o"), .long], help: "The output format.") var output: ReportFormat = .table

        var options: ClientOptions { .with(url: url, tokenFile: tokenFile) }

        func run() async throws {
            let client = try options.client()
            let filters = [("severity", severity), ("role", role), ("rule", rule), ("path", path)]
                .compactMap { name, value in value.map { "\(name)=\($0.percentEncoded)" } }
            guard output != .sarif else {
                let paths = try uploadedFrom.map { try SARIFPaths(target: $0) }
                return try await client.printSARIF(of: id, filters: filters, paths: paths)
            }
            let query = (filters + ["limit=1000"]).joined(separator: "&")
            let body = try await client.list("/api/v1/tasks/\(id.percentEncoded)/findings?\(query)", "findings")
            guard output == .table else { return TaskPrinting.printJSON(body) }
            let rows = (body["findings"]?.arrayValue ?? []).map { finding in
                let place = ["path", "line"].map { TaskPrinting.plain(finding["location"]?[$0]) }.joined(separator: ":")
                return ["severity", "fingerprint", "rule"].map { TaskPrinting.plain(finding[$0]) }
                    + [place, TaskPrinting.plain(finding["title"])]
            }
            Terminal.output(Terminal.table([["SEVERITY", "FINGERPRINT", "RULE", "LOCATION", "TITLE"]] + rows))
            if body["complete"] == false {
                Terminal.error("note: the full list has expired or could not be stored; these are the highest-ranked")
            }
        }
    }
}

extension ClusterClient {
    func printSARIF(of task: String, filters: [String] = [], paths: SARIFPaths?) async throws(CommandFailure) {
        let query = filters.isEmpty ? "" : "?" + filters.joined(separator: "&")
        let route = "/api/v1/tasks/\(task.percentEncoded)/sarif\(query)"
        guard let paths, paths.changesPaths else { return try await download(route) { try Self.printPiece($0) } }
        var bytes: [UInt8] = []
        try await download(route) { bytes += $0 }
        guard let log = JSONValue.read(bytes) else {
            throw CommandFailure(code: .failed, message: "the SARIF log of \(task) is not valid JSON")
        }
        let rewritten = paths.rewritten(log).written() + [UInt8(ascii: "\n")]
        try CommandFailure.reporting { try Self.printPiece(rewritten) }
    }

    private static func printPiece(_ piece: [UInt8]) throws(FileError) {
        guard Terminal.write(piece, to: STDOUT_FILENO) || errno == EPIPE else {
            throw FileError.unwritable("the output", String(cString: strerror(errno)))
        }
    }
}
