import Foundation
import Glibc
import LoopbackServer

/// Programs of this folder's `Python`, which use packages that `./cluster/test` has installed.
public enum PythonProgram {
    public struct Failure: Error, CustomStringConvertible {
        public var description: String
    }

    private static let folder = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
    private static let startSeconds = 120

    /// Runs a server for the time of `body`. It also ends with this process, however that ends.
    /// - Parameters:
    ///   - port: on which it listens.
    ///   - arguments: of the program, the port among them.
    public static func serve(
        _ name: String, port: Int, _ arguments: [String], _ body: () async throws -> Void
    ) async throws {
        let process = try process(name, arguments)
        let lifeline = Pipe.make()
        process.standardInput = lifeline
        try process.start()
        defer { process.terminate() }
        let end = ContinuousClock.now + .seconds(startSeconds)
        while !TestPort.isListening(port) {
            guard process.isRunning, ContinuousClock.now < end else {
                throw Failure(description: "\(name) does not start")
            }
            try await Task.sleep(for: .milliseconds(20))
        }
        try await body()
    }

    /// What a program has printed when it ends, without the last line break.
    public static func run(_ name: String, _ arguments: [String]) async throws -> String {
        let process = try process(name, arguments)
        let output = Pipe.make()
        process.standardOutput = output
        try process.start()
        return try await withCheckedThrowingContinuation { continuation in
            Thread.detachNewThread {
                let text = String(decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
                process.sleepUntilExit()
                guard process.terminationStatus == 0 else {
                    return continuation.resume(throwing: Failure(description: "\(name) fails: \(text)"))
                }
                continuation.resume(returning: text.trimmingCharacters(in: .newlines))
            }
        }
    }

    static func process(_ name: String, _ arguments: [String]) throws -> Process {
        let project = URL(fileURLWithPath: Checkout.root)
        let python = project.appending(path: ".build/python/tests/bin/python")
        guard FileManager.default.isExecutableFile(atPath: python.path) else {
            throw Failure(description: "./cluster/test installs what \(name) needs")
        }
        let process = Process()
        process.executableURL = python
        // Without compiled files beside the sources, and warnings of packages.
        process.arguments = ["-B", "-W", "ignore", folder.appending(path: "Python/\(name)").path] + arguments
        process.standardInput = FileHandle.nullDevice
        return process
    }
}
