import FoundationEssentials

/// A program that is run to its end.
public enum Script {
    public struct Failure: Error, CustomStringConvertible {
        public var description: String

        public init(description: String) { self.description = description }
    }

    /// - Parameters:
    ///   - environment: variables beside those of this process.
    ///   - timeout: after this the program is killed; nil waits as long as it takes.
    /// - Returns: what it printed on standard output.
    /// - Throws: `Failure` with its words if it cannot be started, or ends with another code than 0.
    @discardableResult
    public static func run(
        _ arguments: [String], environment: [String: String] = [:], timeout: Duration? = nil
    ) async throws -> String {
        // Files, not pipes: what a script leaves running would hold them open.
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString).path
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let (output, errors) = (folder + "/out", folder + "/err")
        let child = try await ChildProcess.start(arguments, environment: environment, output: output, errors: errors)
        let timer = timeout.map { timeout in
            Task {
                try await Task.sleep(for: timeout)
                child.kill()
            }
        }
        defer { timer?.cancel() }
        func text(_ path: String) -> String { (try? String(contentsOfFile: path, encoding: .utf8)) ?? "" }
        let code = await child.exitCode()
        guard code == 0 else {
            let end = code.map { "exit code \($0)" } ?? "killed"
            throw Failure(description: "\(arguments.joined(separator: " ")) (\(end)): \(text(output))\(text(errors))")
        }
        return text(output)
    }
}
