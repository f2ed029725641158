import Foundation

struct PowerLoss: Fault {
    static let name = "power_loss"
    static let summary = "SIGKILL, and the disk loses every write that was not synced"
    let needs: Set<Facility> = [.disks]

    init(_ fields: Fields) {}

    func inject(_ injection: Injection) async throws {
        try await injection.stopTargets()
        for node in injection.targets { try await injection.cluster.script("disk", "\(node)", "lose-unsynced") }
    }
}

struct DiskFull: Fault {
    static let name = "disk_full"
    static let summary = "a restart on a disk without space for the next log segment; the alarm must be raised"
    let needs: Set<Facility> = [.disks]

    init(_ fields: Fields) {}

    func inject(_ injection: Injection) async throws {
        let cluster = injection.cluster
        try await injection.stopTargets(with: SIGTERM)
        for node in injection.targets {
            injection.rollback.add { try await cluster.script("disk", "\(node)", "free") }
            try await cluster.script("disk", "\(node)", "fill")
        }
        try await cluster.start(injection.targets)
        try await wait(for: "the disk-full alarm") {
            let full = await cluster.views().flatMap(\.alarms).filter { $0.alarm == "log_disk" }.map(\.member)
            return injection.targets.allSatisfy { full.contains("\($0)") }
        }
    }
}

struct SlowSync: Fault {
    static let name = "slow_sync"
    static let summary = "every fdatasync of the log takes delay_ms longer"
    let delayMilliseconds: Int

    init(_ fields: Fields) throws { delayMilliseconds = try fields.number("delay_ms", 1...600_000) }

    func inject(_ injection: Injection) async throws {
        try await injection.tamper(with: "fdatasync", by: "delay_enter=\(delayMilliseconds)ms")
    }
}

struct SyncError: Fault {
    static let name = "sync_error"
    static let summary = "one fdatasync of the log fails with EIO; the node must exit, not retry"

    init(_ fields: Fields) {}

    func inject(_ injection: Injection) async throws {
        try await injection.endTargets(at: "fdatasync", by: "error=EIO:when=1")
    }
}

struct DamageLog: Fault {
    static let name = "damage_log"
    static let summary = "a crash that leaves the log damaged; damage: torn_tail or flipped_bit"
    let damage: LogDamage

    init(_ fields: Fields) throws { damage = try fields.choice("damage") }

    func inject(_ injection: Injection) async throws {
        // Only a write whose sync has not returned can be torn.
        try await injection.endTargets(at: "fdatasync", by: "signal=KILL")
        for node in injection.targets {
            let folder = injection.cluster.folder(of: node) + "/data"
            let names = try FileManager.default.contentsOfDirectory(atPath: folder).filter { $0.hasSuffix(".wal") }
            guard let name = names.max(), let file = FileHandle(forUpdatingAtPath: "\(folder)/\(name)"),
                let (offset, bytes) = damage.change(to: try file.readToEnd() ?? Data())
            else { throw DrillError.failed("\(node) has no log to damage") }
            try file.seek(toOffset: UInt64(offset))
            try file.write(contentsOf: bytes)
            try file.close()
            injection.journal.note("changed \(name) of \(node) at offset \(offset)")
        }
    }
}
