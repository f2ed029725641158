import Foundation
import LoopbackServer
import Synchronization

/// A real `redis-server` on a free loopback port. It is killed with this value, or when the test process ends.
public final class RedisServer: Sendable {
    public struct Failure: Error, CustomStringConvertible {
        public var description: String
    }

    public let port: Int
    private let arguments: [String]
    private let directory: TemporaryFolder
    private let running = Mutex<(pid: pid_t, input: Pipe)?>(nil)

    /// The shell kills the server when its standard input closes.
    private static let script = #"redis-server "$@" >/dev/null & echo $!; cat >/dev/null; kill -KILL $!; wait"#

    /// - Parameter tls: the PEM files of a server that accepts only TLS.
    public init(_ options: [String] = [], tls: (certificate: String, key: String)? = nil) async throws {
        let port = try TestPort.next()
        self.port = port
        directory = try TemporaryFolder()
        let listening = tls.map {
            [
                "--port", "0", "--tls-port", "\(port)", "--tls-cert-file", $0.certificate, "--tls-key-file", $0.key,
                "--tls-auth-clients", "no",
            ]
        }
        arguments =
            ["--bind", "127.0.0.1", "--dir", directory.path, "--save", ""] + (listening ?? ["--port", "\(port)"])
            + options
        try await start()
    }

    deinit { try? running.withLock { $0 }?.input.fileHandleForWriting.close() }

    public var url: String { "redis://127.0.0.1:\(port)" }

    /// Starts the server again after ``kill()``, empty and on the same port.
    public func start() async throws {
        let (process, input, output) = (Process(), Pipe.make(), Pipe.make())
        process.executableURL = URL(fileURLWithPath: "/bin/sh")
        process.arguments = ["-c", Self.script, "redis"] + arguments
        process.standardInput = input
        process.standardOutput = output
        process.standardError = FileHandle.nullDevice
        try process.start()
        let line = String(decoding: output.fileHandleForReading.availableData, as: UTF8.self)
        guard let pid = pid_t(line.dropLast()) else { throw Failure(description: "the shell printed no process ID") }
        running.withLock { $0 = (pid, input) }
        guard await eventually(within: .seconds(30), { TestPort.isListening(port) }) else {
            throw Failure(description: "redis-server did not start; is it installed?")
        }
    }

    public func kill() async {
        try? running.withLock { $0.take() }?.input.fileHandleForWriting.close()
        _ = await eventually { !TestPort.isListening(port) }
    }

    /// Returns when the process has stopped.
    public func pause() async {
        guard let pid = running.withLock({ $0?.pid }) else { return }
        Glibc.kill(pid, SIGSTOP)
        _ = await eventually {
            (try? String(contentsOfFile: "/proc/\(pid)/stat", encoding: .utf8))?.contains(") T ") == true
        }
    }

    public func resume() {
        if let pid = running.withLock({ $0?.pid }) { Glibc.kill(pid, SIGCONT) }
    }

    /// Runs a command with `redis-cli` and returns the lines of its output.
    @discardableResult
    public func command(_ words: String...) throws -> [String] {
        let (process, output) = (Process(), Pipe.make())
        process.executableURL = URL(fileURLWithPath: "/usr/bin/env")
        process.arguments = ["redis-cli", "-h", "127.0.0.1", "-p", "\(port)"] + words
        process.standardOutput = output
        try process.start()
        let text = String(decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
        return text.split(whereSeparator: \.isNewline).map(String.init)
    }
}
