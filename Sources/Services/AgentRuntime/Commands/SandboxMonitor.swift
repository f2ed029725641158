import AnalysisKit
import Glibc

/// Enforces the limits on all processes of a command together. Resource limits cannot: the one on memory applies to each
/// process alone, and root is exempt from the one on processes. Blocks.
struct SandboxMonitor {
    private struct Usage {
        let id: Int
        let parent: Int
        let threads: Int
        let residentPages: Int

        /// The positions in /proc/PID/stat, counted from the field after the program's name.
        private static let fields = (parent: 1, threads: 17, residentPages: 21)

        init?(_ id: Int) {
            guard let line = OwnedDescriptor(open("/proc/\(id)/stat", O_RDONLY | O_CLOEXEC)).read(limit: 1_024),
                let nameEnd = line.lastIndex(of: UInt8(ascii: ")"))
            else { return nil }
            let words = line[(nameEnd + 1)...].split(separator: Ascii.space, maxSplits: Self.fields.residentPages + 1)
            guard words.count > Self.fields.residentPages else { return nil }
            func number(_ field: Int) -> Int { Int(String(decoding: words[field], as: UTF8.self)) ?? 0 }
            self.id = id
            parent = number(Self.fields.parent)
            threads = number(Self.fields.threads)
            residentPages = number(Self.fields.residentPages)
        }
    }

    private static let interval = Duration.milliseconds(100)

    private let command: SandboxCommand
    private let limits: SandboxLimits
    private let cgroup: MemoryCgroup?
    private let start = ContinuousClock.now
    private var lastCheck = ContinuousClock.now

    init(_ command: SandboxCommand, limits: SandboxLimits, cgroup: MemoryCgroup?) {
        self.cgroup = cgroup
        self.command = command
        self.limits = limits
    }

    mutating func check(_ child: Int32) throws(AgentError) {
        guard ContinuousClock.now - lastCheck >= Self.interval else { return }
        let processes = Self.descendants(of: Int(child))
        lastCheck = .now
        if lastCheck - start > .seconds(limits.seconds) { throw exceeded("\(limits.seconds) s (sandbox.seconds)") }
        if processes.reduce(0, { $0 + $1.threads }) > limits.processes {
            throw exceeded("\(limits.processes) processes (sandbox.processes)")
        }
        guard cgroup == nil else { return try checkCgroup() }
        let memory = SandboxMemory(
            processes: processes.map { ($0.id, $0.residentPages * Int(getpagesize())) },
            directories: Sandbox.temporaryDirectories + [command.directory], limitBytes: limits.megabytes << 20)
        if memory.exceedsLimit { throw exceededMemory }
    }

    /// The kernel kills only one process at the limit, and the others may hide that.
    func checkCgroup() throws(AgentError) {
        if cgroup?.hasKilled == true { throw exceededMemory }
    }

    private var exceededMemory: AgentError { exceeded("\(limits.megabytes) MiB of memory (sandbox.megabytes)") }

    private func exceeded(_ limit: String) -> AgentError {
        .childProcess(program: command.name, reason: "exceeded the limit of \(limit)")
    }

    /// An orphan in the sandbox becomes a child of its first process, so none is missed.
    private static func descendants(of root: Int) -> [Usage] {
        let all = KernelFile.entries(of: "/proc").compactMap { Int($0) }.compactMap { Usage($0) }
        var children = Dictionary(grouping: all, by: \.parent)
        var found: [Usage] = []
        var parents = [root]
        while let parent = parents.popLast() {
            let next = children.removeValue(forKey: parent) ?? []
            found += next
            parents += next.map(\.id)
        }
        return found
    }
}
