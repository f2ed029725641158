/// Something that can go wrong. A new one is a type like those in this folder, and a place in `FaultCatalogue`.
protocol Fault: Sendable {
    /// As drill files name it.
    static var name: String { get }
    /// What it does, and its parameters, for `amas-drill list --faults`.
    static var summary: String { get }
    /// Whether a step must say which nodes it hits.
    static var takesTargets: Bool { get }
    /// Empty only if it is safe on a cluster whose data somebody wants to keep.
    var needs: Set<Facility> { get }

    /// Reads its parameters from the step.
    init(_ fields: Fields) throws

    /// Returns when the fault is in effect. How to undo each change is told to `injection.rollback`.
    func inject(_ injection: Injection) async throws
}

extension Fault {
    static var takesTargets: Bool { true }
    var needs: Set<Facility> { [.sandbox] }
}

enum FaultCatalogue {
    static let all: [any Fault.Type] = [
        Kill.self, Pause.self, Restart.self, Upgrade.self, CrashAt.self, Deadlock.self, StaggeredCrash.self,
        Partition.self, Ring.self, Flap.self, Impair.self,
        PowerLoss.self, DiskFull.self, SlowSync.self, SyncError.self, DamageLog.self, ClockJump.self, WrongClock.self,
        PostgresDown.self, PostgresFailover.self, PostgresSlow.self, PostgresReadOnly.self, CollectorDown.self,
        ProviderFault.self, TripBreaker.self,
        TransferLeadership.self, ReplaceMember.self, Wipe.self,
        Overload.self, ReconnectStorm.self, SlowConsumers.self, PoisonTask.self,
    ]
}
