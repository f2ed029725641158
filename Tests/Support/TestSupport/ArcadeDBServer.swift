import Foundation
import LoopbackServer

/// ArcadeDB's Bolt server on loopback, in place of Neo4j. All tests of a process share one, which ends with it.
public struct ArcadeDBServer: Sendable {
    public static let user = "root"
    public static let password = "s3cret-graph-password"
    public static let database = "amas"

    public let port: Int
    public let httpPort: Int
    /// Self-signed, for `localhost` and 127.0.0.1. TLS is optional.
    public let certificateFile: String
    /// The server runs while this stays open.
    private let lifeline: Pipe

    public static func shared() async throws -> ArcadeDBServer { try await started.value }

    private static let started = Task {
        let (port, httpPort, lifeline, output) = (try TestPort.next(), try TestPort.next(), Pipe.make(), Pipe.make())
        let process = try PythonProgram.process("arcadedb.py", ["\(port)", "\(httpPort)", password])
        (process.standardInput, process.standardOutput) = (lifeline, output)
        try process.start()
        let line: String = await withCheckedContinuation { continuation in
            Thread.detachNewThread {
                continuation.resume(
                    returning: String(decoding: output.fileHandleForReading.availableData, as: UTF8.self))
            }
        }
        guard !line.isEmpty else { throw PythonProgram.Failure(description: "ArcadeDB did not start") }
        return ArcadeDBServer(
            port: port, httpPort: httpPort, certificateFile: line.trimmingCharacters(in: .newlines), lifeline: lifeline)
    }
}
