public import AnalysisKit
import Glibc
import Programs

/// Runs a program to its end with a bound on its time and output. Blocks: for tool threads only.
///
/// The child gets exactly the given environment, no input, no descriptor but its output, and a process group of its
/// own, which is killed whole when a bound is reached or the work is interrupted.
public enum ToolProgram {
    /// The path of git, if it is installed. `PATH` is not searched.
    public static var git: String? { ["/usr/bin/git", "/usr/local/bin/git", "/bin/git"].first { access($0, X_OK) == 0 } }

    public struct Output: Sendable {
        public var bytes: [UInt8]
        /// The exit status, or nil where the child was killed for having written enough.
        public var status: Int32?
    }

    /// How often an interrupt is asked for while the child is silent.
    private static let pollMilliseconds: Int32 = 50

    /// - Parameters:
    ///   - mergesErrors: whether its standard error is part of the output.
    ///   - watch: called regularly with its process ID; it is killed if that throws.
    /// - Throws: `childProcess` where it does not start, is ended by a signal or runs too long; `cancelled`,
    ///   `deadlineExceeded`.
    public static func run(
        _ program: String, _ arguments: [String], environment: [String], timeLimit: Duration, outputLimit: Int,
        interrupt: Interrupt, mergesErrors: Bool = false, watch: (Int32) throws(AgentError) -> Void = { _ in }
    ) throws(AgentError) -> Output {
        let output = try Pipe()
        let child = try spawn(
            program, arguments, environment: environment, input: nil, output: output.writingEnd.number,
            mergesErrors: mergesErrors)
        let reading = output.takeReadingEnd()
        do throws(AgentError) {
            let started = ContinuousClock.now
            var bytes: [UInt8] = []
            let isWhole = try read(from: reading, into: &bytes, limit: outputLimit) { () throws(AgentError) in
                try interrupt.check()
                try watch(child)
                if ContinuousClock.now - started > timeLimit {
                    throw failure(program, "took longer than \(timeLimit.seconds) s")
                }
            }
            if !isWhole { kill(-child, SIGKILL) }
            let status = try wait(for: child, program: program, started: started, timeLimit: timeLimit, interrupt)
            return Output(bytes: bytes, status: isWhole ? status : nil)
        } catch {
            // The leader of the group is a zombie until it is waited for, so its number is still its own.
            kill(-child, SIGKILL)
            var ignored: Int32 = 0
            while waitpid(child, &ignored, 0) < 0, errno == EINTR {}
            throw error
        }
    }

    private static func failure(_ program: String, _ reason: String) -> AgentError {
        .childProcess(program: program.split(separator: "/").last.map(String.init) ?? program, reason: reason)
    }

    /// - Parameters:
    ///   - input: its standard input; /dev/null where there is none. `output` likewise.
    ///   - keepsErrors: whether its standard error is this process's own.
    ///   - leadsSession: whether the scheduler weighs it apart from this process.
    /// - Returns: the child, which leads a process group. To be waited for by the caller.
    package static func spawn(
        _ program: String, _ arguments: [String], environment: [String], input: Int32?, output: Int32,
        keepsErrors: Bool = false, mergesErrors: Bool = false, leadsSession: Bool = false
    ) throws(AgentError) -> Int32 {
        var launch = Launch([program] + arguments, environment: environment)
        launch.input = input.map { .descriptor($0) } ?? .null
        launch.output = .descriptor(output)
        launch.errors = mergesErrors ? .descriptor(output) : keepsErrors ? .inherited : .null
        launch.leadsSession = leadsSession
        do throws(Launch.Failure) {
            return try launch.start()
        } catch {
            throw failure(program, SystemError.message(error.code))
        }
    }

    /// True where the output ended by itself, false where it reached the limit.
    private static func read(
        from descriptor: borrowing OwnedDescriptor, into bytes: inout [UInt8], limit: Int,
        check: () throws(AgentError) -> Void
    ) throws(AgentError) -> Bool {
        let number = descriptor.number
        var buffer = [UInt8](repeating: 0, count: 64 * 1024)
        while true {
            try check()
            var waiting = pollfd(fd: number, events: Int16(POLLIN), revents: 0)
            let ready = poll(&waiting, 1, pollMilliseconds)
            if ready == 0 || (ready < 0 && errno == EINTR) { continue }
            guard ready > 0 else { throw .childProcess(program: "pipe", reason: SystemError.last) }
            let received = Glibc.read(number, &buffer, buffer.count)
            if received < 0, errno == EINTR { continue }
            guard received > 0 else { return true }
            bytes += buffer.prefix(min(received, limit - bytes.count))
            if bytes.count >= limit { return false }
        }
    }

    /// A child may close its output and go on; its time is bounded all the same.
    private static func wait(
        for child: pid_t, program: String, started: ContinuousClock.Instant, timeLimit: Duration, _ interrupt: Interrupt
    ) throws(AgentError) -> Int32 {
        var status: Int32 = 0
        while true {
            let waited = waitpid(child, &status, WNOHANG)
            if waited == child { break }
            if waited < 0, errno != EINTR { throw failure(program, SystemError.last) }
            try interrupt.check()
            if ContinuousClock.now - started > timeLimit {
                throw failure(program, "took longer than \(timeLimit.seconds) s")
            }
            var pause = timespec(tv_sec: 0, tv_nsec: 2_000_000)
            nanosleep(&pause, nil)
        }
        // The low seven bits are the signal, the next eight the exit status.
        return status & 0x7f == 0 ? (status >> 8) & 0xff : -(status & 0x7f)
    }
}
