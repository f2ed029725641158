import AgentRuntime
import AnalysisKit
import Egress
import Glibc
import JSON
import Synchronization
import Threads

/// A server that the configuration file names: one process for each session, with one JSON message per line.
final class StdioTransport: MCPTransport {
    private static let threads = BlockingThreads(name: "amas-mcp", threads: 256, waiting: 4_096)
    /// How often a blocked thread checks for cancellation.
    private static let pollMilliseconds: Int32 = 50

    private let process: pid_t
    /// Connected to the process's standard input and output.
    private let socket: Int32
    private let unread = Mutex<[UInt8]>([])
    private let isCancelled = Atomic<Bool>(false)

    private init(process: pid_t, socket: Int32) { (self.process, self.socket) = (process, socket) }

    static func start(_ server: StdioServer) async throws(MCPError) -> StdioTransport {
        try await blocking { () throws(MCPError) in
            var ends: [Int32] = [-1, -1]
            guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
                throw .notSent("cannot create a socket: \(String(cString: strerror(errno)))", mayPass: true)
            }
            defer { Glibc.close(ends[1]) }
            do throws(AgentError) {
                // `env` searches PATH.
                let process = try ToolProgram.spawn(
                    "/usr/bin/env", ["--", server.command] + server.arguments, environment: server.variables,
                    input: ends[1],
                    output: ends[1])
                return StdioTransport(process: process, socket: ends[0])
            } catch {
                Glibc.close(ends[0])
                throw .notSent(error.description, mayPass: false)
            }
        }
    }

    func send(_ message: JSONValue, headers: [HTTPHeader], timeout: Duration) async throws(MCPError) -> JSONValue? {
        let deadline = ContinuousClock.now + timeout
        let result: Result<JSONValue?, MCPError> = await withTaskCancellationHandler {
            do throws(MCPError) {
                return .success(
                    try await Self.blocking { () throws(MCPError) in try self.exchange(message, until: deadline) })
            } catch {
                return .failure(error)
            }
        } onCancel: {
            isCancelled.store(true, ordering: .relaxed)
        }
        return try result.get()
    }

    /// Closes the process's input, gives it a second to exit, and kills what is left of its process group.
    func close() async {
        shutdown(socket, Int32(SHUT_WR))
        _ = try? await Self.blocking { [socket, process] () throws(MCPError) in
            var end = pollfd(fd: socket, events: 0, revents: 0)
            poll(&end, 1, 1_000)
            kill(-process, SIGKILL)
            var status: Int32 = 0
            while waitpid(process, &status, 0) < 0, errno == EINTR {}
        }
        Glibc.close(socket)
    }

    private static func blocking<Value: Sendable>(_ body: @escaping @Sendable () throws(MCPError) -> Value)
        async throws(MCPError) -> Value
    {
        guard let result = await threads.run({ Result(catching: body) }) else { throw .busy }
        return try result.get()
    }

    private func exchange(_ message: JSONValue, until deadline: ContinuousClock.Instant) throws(MCPError) -> JSONValue?
    {
        try write(message, until: deadline)
        guard message["id"] != nil else { return nil }
        while true {
            // Some servers also print log lines there.
            guard let reply = JSONValue.read(try readLine(until: deadline)) else { continue }
            if reply.isResponse(to: message) { return reply }
            if let answer = reply.replyToServer { try write(answer, until: deadline) }
        }
    }

    private func write(_ message: JSONValue, until deadline: ContinuousClock.Instant) throws(MCPError) {
        var rest = (message.written() + [0x0A])[...]
        while !rest.isEmpty {
            try wait(for: POLLOUT, until: deadline)
            let sent = rest.withUnsafeBytes {
                Glibc.send(socket, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL | MSG_DONTWAIT))
            }
            guard sent >= 0 || errno == EAGAIN || errno == EINTR else {
                // A reply to the server, which has no method, is written while the server works on a request.
                throw Self.exited(mayHaveRun: rest.startIndex > 0 || message["method"] == nil)
            }
            rest = rest.dropFirst(max(0, sent))
        }
    }

    private func readLine(until deadline: ContinuousClock.Instant) throws(MCPError) -> [UInt8] {
        var (bytes, searched) = (unread.withLock { $0 }, 0)
        defer { unread.withLock { $0 = bytes } }
        var buffer = [UInt8](repeating: 0, count: 64 << 10)
        while true {
            if let end = bytes[searched...].firstIndex(of: 0x0A) {
                defer { bytes.removeFirst(end + 1) }
                return Array(bytes[..<end])
            }
            searched = bytes.count
            guard bytes.count <= JSONValue.longestMessageBytes else {
                throw .invalidResponse("a message is longer than \(JSONValue.longestMessageBytes >> 20) MiB")
            }
            try wait(for: POLLIN, until: deadline)
            let count = recv(socket, &buffer, buffer.count, Int32(MSG_DONTWAIT))
            guard count > 0 || count < 0 && (errno == EAGAIN || errno == EINTR) else {
                throw Self.exited(mayHaveRun: true)
            }
            bytes += buffer.prefix(max(0, count))
        }
    }

    private static func exited(mayHaveRun: Bool) -> MCPError {
        .sessionLost(
            "its command was not found or has exited; run the command by hand to see its error output",
            mayHaveRun: mayHaveRun)
    }

    private func wait(for event: Int32, until deadline: ContinuousClock.Instant) throws(MCPError) {
        var descriptor = pollfd(fd: socket, events: Int16(event), revents: 0)
        repeat {
            if isCancelled.load(ordering: .relaxed) { throw .cancelled }
            if ContinuousClock.now >= deadline { throw .noResponse("the request timed out") }
        } while poll(&descriptor, 1, Self.pollMilliseconds) <= 0
    }
}
