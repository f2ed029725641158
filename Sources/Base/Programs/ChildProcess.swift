import FoundationEssentials
public import Glibc
import Synchronization
import Threads

/// A running program. It has a session of its own, so that Ctrl-C reaches only its parent, who may still need it to clean up;
/// and it inherits no descriptors but the standard ones.
public final class ChildProcess: Sendable {
    private enum State {
        case running(waiters: [CheckedContinuation<Int32?, Never>])
        case ended(code: Int32?)
    }

    public let pid: pid_t
    private let state = Mutex(State.running(waiters: []))

    private init(pid: pid_t) { self.pid = pid }

    /// - Parameters:
    ///   - environment: variables beside those of this process.
    ///   - output: the file to which standard output is appended; nil for this process's own.
    ///   - errors: the same for standard error.
    /// - Throws: `Script.Failure` if the program cannot be started.
    public static func start(
        _ arguments: [String], environment: [String: String] = [:], output: String? = nil, errors: String? = nil
    ) async throws -> ChildProcess {
        try await withCheckedThrowingContinuation { started in
            // One thread starts it and waits for it: a parent-death signal is bound to the thread, not to the process.
            let hasThread = DedicatedThread.start("child") {
                let child = Result { ChildProcess(pid: try spawn(arguments, environment, output: output, errors: errors)) }
                started.resume(with: child)
                try? child.get().collect()
            }
            if !hasThread { started.resume(throwing: Script.Failure(description: "the system has no thread left")) }
        }
    }

    /// Sends SIGKILL, unless it has ended.
    public func kill() { send(SIGKILL) }

    /// Sends the signal, unless it has ended.
    public func send(_ signal: Int32) {
        state.withLock { if case .running = $0 { _ = Glibc.kill(pid, signal) } }
    }

    public var isRunning: Bool { state.withLock { if case .running = $0 { true } else { false } } }

    /// Waits for its end, even in a cancelled task. Nil if a signal ended it.
    @discardableResult
    public func exitCode() async -> Int32? {
        await withCheckedContinuation { waiter in
            state.withLock { state in
                switch state {
                case .running(let waiters): state = .running(waiters: waiters + [waiter])
                case .ended(let code): waiter.resume(returning: code)
                }
            }
        }
    }

    private func collect() {
        var status: Int32 = -1
        while waitpid(pid, &status, 0) == -1, errno == EINTR {}
        let code = status & 0x7f == 0 ? status >> 8 : nil
        state.withLock { state in
            if case .running(let waiters) = state { for waiter in waiters { waiter.resume(returning: code) } }
            state = .ended(code: code)
        }
    }

    private static func spawn(
        _ arguments: [String], _ environment: [String: String], output: String?, errors: String?
    ) throws -> pid_t {
        let variables = ProcessInfo.processInfo.environment.merging(environment) { $1 }.map { "\($0)=\($1)" }
        var launch = Launch(arguments, environment: variables)
        launch.output = output.map { .appending(toFile: $0) } ?? .inherited
        launch.errors = errors.map { .appending(toFile: $0) } ?? .inherited
        launch.leadsSession = true
        launch.searchesPath = true
        do throws(Launch.Failure) {
            return try launch.start()
        } catch {
            throw Script.Failure(description: "\(arguments[0]): \(String(cString: strerror(error.code)))")
        }
    }
}
