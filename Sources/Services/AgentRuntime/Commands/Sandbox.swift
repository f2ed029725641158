import AnalysisKit
import Glibc
import TextEncoding

public struct SandboxLimits: Sendable {
    public var seconds = 300
    /// For all processes together, with the files in the writable directories.
    public var megabytes = 2_048
    /// Threads count as processes.
    public var processes = 512
    public var outputMegabytes = 16

    public init() {}
}

/// Runs commands in bubblewrap, without a network and without the node's files, environment and processes.
public final class Sandbox: Sendable {
    struct Output {
        let text: String
        let status: Int32
    }

    static let workingDirectory = "/input"
    static let temporaryDirectories = ["/tmp", "/dev/shm"]
    private static let concurrentCommands = 2
    private static let programs = ["/usr/bin/bwrap", "/usr/local/bin/bwrap"]
    /// The monitor stops a command at its limit. This bounds the wait for a sandbox that has closed its output.
    private static let exitTime = Duration.seconds(10)
    static let systemPaths = [
        "/usr", "/bin", "/sbin", "/lib", "/lib64", "/etc/alternatives", "/etc/ld.so.cache", "/etc/ssl/certs",
    ]
    /// Printed just before the command starts, to tell its failures from those of the sandbox.
    private static let startMark = "amas: started\n"

    private let commands: [SandboxCommand]
    private let limits: SandboxLimits
    private let hiddenPaths: [String]
    private let usesCgroup: Bool
    private let observe: @Sendable (_ command: String, _ hasFinished: Bool) -> Void
    private let threads = ToolThreads(threads: concurrentCommands, queueLimit: 1_024)

    /// - Parameter hiddenPaths: stay invisible even inside a mounted directory.
    public init(
        _ commands: [SandboxCommand], limits: SandboxLimits, hiddenPaths: [String], usesCgroup: Bool = true,
        observe: @escaping @Sendable (_ command: String, _ hasFinished: Bool) -> Void = { _, _ in }
    ) {
        self.commands = commands
        self.limits = limits
        self.hiddenPaths = hiddenPaths
        self.usesCgroup = usesCgroup
        self.observe = observe
    }

    /// Why no command can run on this machine; nil if they can. Blocks.
    public var unavailability: String? {
        do {
            let probe = SandboxCommand(name: "true", arguments: ["true"], output: .text)
            _ = try execute(probe, probe.arguments, on: nil, Interrupt())
            return nil
        } catch {
            return "\(error)"
        }
    }

    func commands(for agent: AgentID) -> [SandboxCommand] {
        commands.filter { $0.agents.isEmpty || $0.agents.contains(agent) }
    }

    /// Nil if the input has no file for the command. What the command writes is discarded.
    func run(
        _ command: SandboxCommand, on directory: String, paths: [String: [String]], deadline: ContinuousClock.Instant?
    ) async throws -> Output? {
        guard let arguments = command.arguments(for: paths) else { return nil }
        let result = try await threads.run(deadline: deadline) { interrupt throws(AgentError) in
            Result<Output, any Error> { try self.execute(command, arguments, on: directory, interrupt) }
        }
        observe(command.name, (try? result.get()) != nil)
        return try result.get()
    }

    private func execute(
        _ command: SandboxCommand, _ arguments: [String], on directory: String?, _ interrupt: Interrupt
    ) throws -> Output {
        guard let program = Self.programs.first(where: { access($0, X_OK) == 0 }) else {
            throw ToolRefusal("the sandbox is unavailable: bubblewrap is not installed")
        }
        var environment = ["PATH": "/usr/local/bin:/usr/bin:/bin", "HOME": "/tmp", "LANG": "C.UTF-8"]
        if command.output == .tests { environment.merge(TestOutput.environment) { $1 } }
        environment.merge(command.environment) { $1 }
        let cgroup = usesCgroup ? MemoryCgroup(limitBytes: limits.megabytes << 20) : nil
        defer { cgroup?.remove() }
        var monitor = SandboxMonitor(command, limits: limits, cgroup: cgroup)
        let line =
            (cgroup?.launcher ?? []) + [program] + options(for: command, on: directory)
            + ["/bin/sh", "-c", script(for: command), "sh"] + arguments
        let output = try ToolProgram.run(
            line[0], Array(line.dropFirst()), environment: environment.map { "\($0)=\($1)" },
            timeLimit: .seconds(limits.seconds) + Self.exitTime, outputLimit: limits.outputMegabytes << 20,
            interrupt: interrupt, mergesErrors: true
        ) { child throws(AgentError) in try monitor.check(child) }
        try monitor.checkCgroup()
        guard let status = output.status else {
            throw ToolRefusal(
                "\(command.name) printed more than \(limits.outputMegabytes) MiB (sandbox.output_megabytes)")
        }
        let text = String(decoding: output.bytes, as: UTF8.self)
        guard text.utf8.starts(with: Self.startMark.utf8) else {
            throw ToolRefusal("the sandbox cannot start \(command.name): \(text.trimmed.shortened(toBytes: 300))")
        }
        return Output(text: text.removingPrefix(Self.startMark), status: status)
    }

    private func script(for command: SandboxCommand) -> String {
        let run = "nice prlimit --core=0 --nproc=\(limits.processes * 2) -- \"$@\""
        // The standard error would damage a report, but it explains a missing one.
        let report = """
            \(run) >/tmp/.report 2>/tmp/.errors
            status=$?
            if [ -s /tmp/.report ]; then cat /tmp/.report; else cat /tmp/.errors; fi
            exit $status
            """
        // A mount inside the input is read-only. It may stand in for files of the input if they are equal.
        let copy = """
            if ! cp -RP /original/. . 2>/tmp/.copy &&
                LC_ALL=C diff -rq --no-dereference /original . 2>&1 | grep -v -m 1 '^Only in [.]'
            then head -n 1 /tmp/.copy; exit 1; fi
            """
        return """
            echo 1000 >/proc/self/oom_score_adj
            echo '127.0.0.1 localhost sandbox' >/tmp/.hosts
            echo 'sandbox:x:1000:1000::/tmp:/bin/sh' >/tmp/.passwd
            \(copy)
            command -v "$1" >/dev/null || { echo "$1 is not installed, or not in the command's mounts"; exit 1; }
            printf '\(Self.startMark)'
            \(command.output == .sarif ? report : "exec " + run)
            """
    }

    private func options(for command: SandboxCommand, on directory: String?) -> [String] {
        var options = [
            "--unshare-all", "--unshare-user", "--disable-userns", "--cap-drop", "ALL", "--uid", "1000", "--gid",
            "1000",
            "--hostname", "sandbox", "--die-with-parent", "--new-session", "--proc", "/proc", "--dev", "/dev",
        ]
        func writable(_ path: String) -> [String] { ["--size", "\(limits.megabytes << 20)", "--tmpfs", path] }
        options += Self.temporaryDirectories.flatMap(writable)
        for name in ["hosts", "passwd"] { options += ["--symlink", "/tmp/.\(name)", "/etc/\(name)"] }
        var readOnly = ["/dev", "/"]
        // Bubblewrap leaves these writable for a node that runs as root.
        for path in ["/proc/sys", "/proc/sysrq-trigger"] { options += ["--ro-bind-try", path, path] }
        func mount(_ mount: String) {
            options += ["--ro-bind-try", mount, mount]
            for (path, isDirectory) in hidden(in: mount) {
                options += isDirectory ? ["--tmpfs", path] : ["--ro-bind", "/dev/null", path]
                if isDirectory { readOnly.append(path) }
            }
        }
        // A mount covers the earlier ones below it.
        let mounts = Self.systemPaths + command.mounts.filter { $0 != command.directory }
        for path in mounts where !Workspace.holds(command.directory, path) { mount(path) }
        options += writable(command.directory)
        readOnly.removeAll { Workspace.holds(command.directory, $0) }
        for path in mounts where Workspace.holds(command.directory, path) { mount(path) }
        options += directory.map { ["--ro-bind", $0, "/original"] } ?? ["--dir", "/original"]
        return options + readOnly.flatMap { ["--remount-ro", $0] } + ["--chdir", command.directory, "--"]
    }

    /// Where the hidden paths would appear below a mount, without those inside another hidden directory.
    private func hidden(in mount: String) -> [(path: String, isDirectory: Bool)] {
        guard let source = Workspace.realPath(mount) else { return [] }
        let inside = Set(hiddenPaths.compactMap(Workspace.realPath).filter { Workspace.holds(source, $0) })
        let outermost = inside.filter { path in !inside.contains { $0 != path && Workspace.holds($0, path) } }
        return outermost.map { (mount + $0.removingPrefix(source), access($0 + "/", F_OK) == 0) }
    }
}
