import FoundationEssentials
import Glibc
import Node

/// A temporary node inside this process.
enum EmbeddedNode {
    /// Runs `work` with the node's URL and key file. Then, or on a signal, stops the node and deletes its data.
    static func run<Value: Sendable>(
        _ options: LocalNodeOptions, workspaceRoots: [String],
        work: @escaping @Sendable (_ url: String, _ keyFile: String) async throws -> Value
    ) async throws -> Value {
        let signals = ProcessSignals(endsOnHangUp: true)
        let directory = FileManager.default.temporaryDirectory.appending(path: "amas-run-\(UUID().uuidString)").path
        try CommandFailure.reporting { try DurableFile.makeDirectory(directory) }
        defer { try? FileManager.default.removeItem(atPath: directory) }
        var node = try options.node(in: directory, workspaceRoots: workspaceRoots)
        node.logLevel = "error"
        node.isTemporary = true
        try node.initialize()

        var job: Task<Value, any Error>?
        let (keyFile, requests) = (node.keyFile, signals.continuation)
        try await node.run(signals: signals) { url, _ in
            job = Task {
                defer { requests.yield(.end) }
                return try await work(url, keyFile)
            }
        }
        guard let job, !signals.isToldToEnd else { throw CommandFailure(code: .failed, message: "interrupted") }
        return try await job.value
    }
}
