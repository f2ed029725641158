import CPlatform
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
                let child = Result { ChildProcess(pid: try spawn(arguments, environment, [1: output, 2: errors])) }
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
        _ arguments: [String], _ environment: [String: String], _ files: [Int32: String?]
    ) throws -> pid_t {
        var actions = posix_spawn_file_actions_t()
        posix_spawn_file_actions_init(&actions)
        defer { posix_spawn_file_actions_destroy(&actions) }
        posix_spawn_file_actions_addopen(&actions, 0, "/dev/null", O_RDONLY, 0)
        for case (let descriptor, let path?) in files {
            posix_spawn_file_actions_addopen(&actions, descriptor, path, O_WRONLY | O_CREAT | O_APPEND, 0o600)
        }
        amas_spawn_close_from(&actions, 3)

        // Blocked and ignored signals would be inherited.
        var (attributes, none, all) = (posix_spawnattr_t(), sigset_t(), sigset_t())
        posix_spawnattr_init(&attributes)
        defer { posix_spawnattr_destroy(&attributes) }
        sigemptyset(&none)
        sigfillset(&all)
        posix_spawnattr_setsigmask(&attributes, &none)
        posix_spawnattr_setsigdefault(&attributes, &all)
        posix_spawnattr_setflags(
            &attributes, Int16(POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF) | amas_spawn_set_session())

        let variables = ProcessInfo.processInfo.environment.merging(environment) { $1 }.map { "\($0)=\($1)" }
        let (argv, envp) = (arguments.map { strdup($0) }, variables.map { strdup($0) })
        defer { for pointer in argv + envp { free(pointer) } }
        var pid: pid_t = 0
        let code = posix_spawnp(&pid, arguments[0], &actions, &attributes, argv + [nil], envp + [nil])
        guard code == 0 else {
            throw Script.Failure(description: "\(arguments[0]): \(String(cString: strerror(code)))")
        }
        return pid
    }
}
