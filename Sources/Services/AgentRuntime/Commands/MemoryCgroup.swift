import AnalysisKit
import Glibc
import Synchronization
import TextEncoding

/// A control group in which the kernel limits the memory of one command. Blocks.
struct MemoryCgroup {
    /// A group in which this process may create others.
    private struct Parent {
        let path: String
        let isUnified: Bool
    }

    private static let namePrefix = "amas-sandbox-"
    private static let mountPoint = "/sys/fs/cgroup"
    private static let probeBytes = 64 << 20
    /// The kernel needs a moment to remove the processes of a killed sandbox.
    private static let removalTime = Duration.seconds(5)
    private static let lastNumber = Atomic(0)
    private static let usableParent = candidates().first(where: isUsable)

    private let path: String
    private let isUnified: Bool

    /// Nil on a machine where this process has no memory controller to use.
    init?(limitBytes: Int) {
        guard let parent = Self.usableParent else { return nil }
        self.init(in: parent, limitBytes: limitBytes)
    }

    private init?(in parent: Parent, limitBytes: Int) {
        let number = Self.lastNumber.add(1, ordering: .relaxed).newValue
        path = "\(parent.path)/\(Self.namePrefix)\(getpid())-\(number)"
        isUnified = parent.isUnified
        guard mkdir(path, 0o755) == 0 else { return nil }
        guard Self.write("\(limitBytes)", to: "\(path)/\(isUnified ? "memory.max" : "memory.limit_in_bytes")") else {
            rmdir(path)
            return nil
        }
        // A kernel that does not account for swap lacks these files.
        let swap =
            isUnified ? (file: "memory.swap.max", limit: 0) : (file: "memory.memsw.limit_in_bytes", limit: limitBytes)
        _ = Self.write("\(swap.limit)", to: "\(path)/\(swap.file)")
    }

    /// The start of a command line that runs its rest in this group.
    var launcher: [String] { ["/bin/sh", "-c", #"echo $$ >"$0" && exec "$@""#, "\(path)/cgroup.procs"] }

    /// Whether the kernel has killed a process at the limit.
    var hasKilled: Bool {
        let lines = KernelFile.lines("\(path)/\(isUnified ? "memory.events" : "memory.oom_control")")
        return lines.contains { $0.hasPrefix("oom_kill ") && $0 != "oom_kill 0" }
    }

    func remove() {
        let end = ContinuousClock.now + Self.removalTime
        while rmdir(path) != 0, errno == EBUSY, ContinuousClock.now < end { usleep(5_000) }
    }

    /// With cgroup v2, a group with processes can have no limited children. So a user's process creates siblings, if its
    /// parent group is delegated to that user. Root could write any parent, and would escape the limits of its service.
    private static func candidates() -> [Parent] {
        KernelFile.lines("/proc/self/cgroup").flatMap { line -> [Parent] in
            let fields = line.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
            guard fields.count == 3 else { return [] }
            if fields[1] == "memory" { return [Parent(path: "\(mountPoint)/memory\(fields[2])", isUnified: false)] }
            guard fields[1].isEmpty else { return [] }
            let own = mountPoint + fields[2]
            let paths = geteuid() == 0 || fields[2] == "/" ? [own] : [own + "/.."]
            return paths.map { Parent(path: $0, isUnified: true) }
        }
    }

    private static func isUsable(_ parent: Parent) -> Bool {
        guard access("\(parent.path)/cgroup.procs", W_OK) == 0 else { return false }
        removeAbandoned(in: parent)
        if parent.isUnified { _ = write("+memory", to: "\(parent.path)/cgroup.subtree_control") }
        guard let group = MemoryCgroup(in: parent, limitBytes: probeBytes) else { return false }
        defer { group.remove() }
        let output = try? ToolProgram.run(
            group.launcher[0], group.launcher.dropFirst() + ["/bin/sh", "-c", ":"], environment: [],
            timeLimit: removalTime, outputLimit: 1_024, interrupt: Interrupt())
        return output?.status == 0
    }

    /// A node that was killed has left its groups behind.
    private static func removeAbandoned(in parent: Parent) {
        for name in KernelFile.entries(of: parent.path) where name.hasPrefix(namePrefix) {
            let owner = Int32(name.removingPrefix(namePrefix).prefix(while: \.isNumber)) ?? 0
            if owner == getpid() || (kill(owner, 0) != 0 && errno == ESRCH) { rmdir("\(parent.path)/\(name)") }
        }
    }

    private static func write(_ text: String, to path: String) -> Bool {
        let file = OwnedDescriptor(open(path, O_WRONLY | O_CLOEXEC))
        return Glibc.write(file.number, text, text.utf8.count) == text.utf8.count
    }
}
