import Foundation
import JSON
import TestSupport
import Testing

/// A user with an empty home directory and a small project.
final class LocalUser: Sendable {
    private let directory: TemporaryFolder

    var project: String { directory.path + "/project" }
    var home: String { directory.path + "/home" }
    var temporary: String { directory.path + "/tmp" }
    var devData: String { home + "/.local/share/amas/dev" }

    init() throws {
        directory = try TemporaryFolder()
        for path in [project, home, temporary] {
            try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        }
        try "def run(text):\n    return eval(text)\n".write(
            toFile: project + "/app.py", atomically: true, encoding: .utf8)
        try "def add(a, b):\n    return a + b\n".write(toFile: project + "/clean.py", atomically: true, encoding: .utf8)
    }

    deinit {
        // Root's database is outside the data directory.
        if let database = try? FileManager.default.destinationOfSymbolicLink(atPath: devData + "/postgres") {
            try? FileManager.default.removeItem(atPath: database)
        }
    }

    func start(_ arguments: [String], in directory: String? = nil, with variables: [String: String] = [:]) throws
        -> BinaryProcess
    {
        let environment = ["HOME": home, "XDG_CONFIG_HOME": home + "/.config", "TMPDIR": temporary]
        return try BinaryProcess(
            ["--chdir=\(directory ?? project)", Binary.path] + arguments,
            environment: environment.merging(variables) { $1 }, executable: "/usr/bin/env")
    }

    func amas(_ arguments: String..., in directory: String? = nil, with variables: [String: String] = [:]) async throws
        -> Binary.Outcome
    {
        let process = try start(arguments, in: directory, with: variables)
        return Binary.Outcome(code: await process.wait(), output: process.output, error: process.error)
    }

    /// Starts `amas dev` on a free port and waits for its banner.
    func dev(_ arguments: String..., with variables: [String: String] = [:]) async throws -> (
        process: BinaryProcess, url: String
    ) {
        let process = try start(["dev", "--port", "0"] + arguments, with: variables)
        try #require(await TestNodes.eventually { process.output.contains("Ctrl-C") }, "\(process.error)")
        return (process, String(try #require(process.output.firstMatch(of: /http:\S+/)).output))
    }
}

extension Binary.Outcome {
    var json: JSONValue? { JSONValue.read(Array(output.utf8)) }
}
