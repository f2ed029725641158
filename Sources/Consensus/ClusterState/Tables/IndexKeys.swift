import Raft

/// Newest first within a tenant: the order of lists.
struct CreatedKey: Comparable, Sendable {
    let task: TaskKey
    let revision: UInt64

    static func < (left: CreatedKey, right: CreatedKey) -> Bool {
        if left.task.tenantPrecedes(right.task) { return true }
        if right.task.tenantPrecedes(left.task) { return false }
        return left.revision == right.revision ? left.task < right.task : left.revision > right.revision
    }
}

/// A task that PostgreSQL has not taken, in the order in which it changed.
struct OutboxKey: Comparable, Sendable {
    let revision: UInt64
    let task: TaskKey

    static func < (left: OutboxKey, right: OutboxKey) -> Bool {
        left.revision == right.revision ? left.task < right.task : left.revision < right.revision
    }
}

/// The order in which runnable tasks get a slot: priority, then the start tag of fair queuing, then arrival.
struct QueueKey: Comparable, Sendable {
    let priority: UInt32
    let tag: UInt64
    let arrival: UInt64
    let task: TaskKey

    static func < (left: QueueKey, right: QueueKey) -> Bool {
        if left.priority != right.priority { return left.priority < right.priority }
        if left.tag != right.tag { return left.tag < right.tag }
        return left.arrival == right.arrival ? left.task < right.task : left.arrival < right.arrival
    }
}

/// A task that waits for a permit, in the order of the queue.
struct PermitWaitKey: Comparable, Sendable {
    let permit: BytesKey
    /// Nil sorts before every task.
    let place: QueueKey?

    static func < (left: PermitWaitKey, right: PermitWaitKey) -> Bool {
        if left.permit != right.permit { return left.permit < right.permit }
        guard let rightPlace = right.place else { return false }
        guard let leftPlace = left.place else { return true }
        return leftPlace < rightPlace
    }
}

/// A pending task that needs another one to be completed.
struct DependentKey: Comparable, Sendable {
    let dependency: TaskKey
    /// Nil sorts before every dependent.
    let dependent: TaskKey?

    static func < (left: DependentKey, right: DependentKey) -> Bool {
        if left.dependency != right.dependency { return left.dependency < right.dependency }
        guard let rightDependent = right.dependent else { return false }
        guard let leftDependent = left.dependent else { return true }
        return leftDependent < rightDependent
    }
}

/// A task that one boot of a node has.
struct AssignedKey: Comparable, Sendable {
    let boot: SessionKey
    /// Nil sorts before every task.
    let task: TaskKey?

    static func < (left: AssignedKey, right: AssignedKey) -> Bool {
        if left.boot != right.boot { return left.boot < right.boot }
        guard let rightTask = right.task else { return false }
        guard let leftTask = left.task else { return true }
        return leftTask < rightTask
    }
}

/// A flow of fair queuing by the finish tag of its last task.
struct FlowFinishKey: Comparable, Sendable {
    let priority: UInt32
    let finish: UInt64
    let flow: BytesKey

    static func < (left: FlowFinishKey, right: FlowFinishKey) -> Bool {
        if left.priority != right.priority { return left.priority < right.priority }
        return left.finish == right.finish ? left.flow < right.flow : left.finish < right.finish
    }
}

/// Who last spent something on a day, the longest ago first.
struct SpendingDayKey: Comparable, Sendable {
    let day: UInt64
    let row: BytesKey

    static func < (left: SpendingDayKey, right: SpendingDayKey) -> Bool {
        left.day == right.day ? left.row < right.row : left.day < right.day
    }
}

/// What a node can still take.
struct NodeLoad: Equatable, Sendable {
    let node: NodeID
    var boot: BootID
    var slots: Int
    /// Tasks assigned to this boot.
    var used: Int
    var isAvailable: Bool
    /// Tasks that this boot had are still being taken back: it gets none until that is done, so that a release never
    /// meets a younger assignment to the same boot.
    var isReleasing: Bool

    var free: Int { isAvailable && !isReleasing ? max(0, slots - used) : 0 }
}

/// What an owner has, the oldest first.
struct OwnedKey: Comparable, Sendable {
    /// Tenant and name.
    let owner: BytesKey
    let revision: UInt64
    /// Nil comes before all of that revision.
    let credential: BytesKey?

    static func < (left: OwnedKey, right: OwnedKey) -> Bool {
        if left.owner != right.owner { return left.owner < right.owner }
        if left.revision != right.revision { return left.revision < right.revision }
        guard let credential = right.credential else { return false }
        return left.credential.map { $0 < credential } ?? true
    }
}

/// A user's name, compared as bytes.
struct UserKey: Comparable, Sendable {
    let name: String

    init(_ name: String) { self.name = name }

    static func == (left: UserKey, right: UserKey) -> Bool { Bytes.equal(left.name, right.name) }
    static func < (left: UserKey, right: UserKey) -> Bool { Bytes.precedes(left.name, right.name) }
}

/// What one user's tasks take.
struct UserLoad: Equatable, Sendable {
    /// The user's part of the admission budget.
    var bytes: UInt64 = 0
    var reservedBytes: UInt64 = 0
    var runningWithoutChildren = 0
    var slots = 0
}
