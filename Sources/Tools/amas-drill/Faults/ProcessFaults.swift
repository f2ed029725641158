import Glibc
import LoopbackClient

struct Kill: Fault {
    static let name = "kill"
    static let summary = "SIGKILL; the rollback starts the node again"
    let needs: Set<Facility> = []

    init(_ fields: Fields) {}

    func inject(_ injection: Injection) async throws { try await injection.stopTargets() }
}

struct Pause: Fault {
    static let name = "pause"
    static let summary = "SIGSTOP, then SIGCONT"
    let needs: Set<Facility> = []

    init(_ fields: Fields) {}

    func inject(_ injection: Injection) throws {
        injection.rollback.add { try injection.cluster.signal(injection.targets, SIGCONT) }
        try injection.cluster.signal(injection.targets, SIGSTOP)
    }
}

struct Restart: Fault {
    static let name = "restart"
    static let summary = "SIGTERM; the rollback starts the node again"
    let needs: Set<Facility> = []

    init(_ fields: Fields) {}

    func inject(_ injection: Injection) async throws { try await injection.stopTargets(with: SIGTERM) }
}

struct Upgrade: Fault {
    static let name = "upgrade"
    static let summary = "a restart without the drill's setting cluster.compat_version"

    init(_ fields: Fields) {}

    func inject(_ injection: Injection) async throws {
        let cluster = injection.cluster
        var settings = cluster.settings
        guard settings.removeValue(forKey: "AMAS_CLUSTER_COMPAT_VERSION") != nil else {
            throw DrillError.failed("upgrade needs an older cluster.compat_version in the drill's settings")
        }
        try await injection.stopTargets(with: SIGTERM)
        try await cluster.start(injection.targets, settings: settings)
        let version = try await value(of: "the highest state machine version that all members support") {
            let view = try await cluster.waitUntilHealthy(within: Limits.wait)
            return view.members.compactMap(\.machineVersionMax).min() == view.machineVersion ? view.machineVersion : nil
        }
        injection.journal.note("state machine version \(version) is active")
    }
}

struct CrashAt: Fault {
    enum Point: String, CaseIterable {
        case beforeWrite = "before_write"
        case beforeSync = "before_sync"
        /// A snapshot is written, and does not have its name yet.
        case beforeRename = "before_rename"
        /// A snapshot has its name, and what it replaces is still there.
        case beforeUnlink = "before_unlink"
    }

    static let name = "crash_at"
    static let summary =
        "SIGKILL at a system call; point: before_write or before_sync (log), before_rename or before_unlink (snapshots)"
    let point: Point

    init(_ fields: Fields) throws { point = try fields.choice("point") }

    func inject(_ injection: Injection) async throws {
        let (call, thread): (String, String?) =
            switch point {
            case .beforeWrite: ("pwrite64", "amas-log")
            case .beforeSync: ("fdatasync", "amas-log")
            case .beforeRename: ("/^rename", nil)
            case .beforeUnlink: ("/^unlink", nil)
            }
        try await injection.endTargets(at: call, ofThread: thread, by: "signal=KILL")
    }
}

struct Deadlock: Fault {
    enum Thread: String, CaseIterable { case raft, apply, log }

    static let name = "deadlock"
    static let summary =
        "one thread hangs until its node reports it and is no longer leader; thread: raft, apply or log"
    let thread: Thread

    init(_ fields: Fields) throws { thread = try fields.choice("thread") }

    func inject(_ injection: Injection) async throws {
        try await injection.tamper(with: "all", ofThread: "amas-\(thread)", by: "delay_enter=86400s")
        // A restart does not mend a disk, so the log's thread takes a node out of the balancer only.
        let probe = thread == .log ? "/readyz" : "/livez"
        for node in injection.targets {
            try await wait(for: "\(probe) of \(node) to fail") {
                (try? await injection.cluster.endpoint(of: node).request("GET", probe))?.status == 503
            }
            injection.journal.note("\(probe) of \(node) fails")
            try await wait(for: "a leader other than \(node)") { try await injection.cluster.leader() != node }
        }
    }
}
