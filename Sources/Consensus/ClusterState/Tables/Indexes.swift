import Raft

/// What is looked up often, computed from `Tables` and from nothing else: neither hashed nor in snapshots. Each function
/// is told of one row before and after its change; told of every row of a snapshot it builds the same value
/// (`Tests`: "indexes are a function of the tables").
struct Indexes: Sendable {
    /// Of the one row about the cluster, what every entry needs several times.
    private(set) var settings = Settings().resolved
    private(set) var generation: UInt16 = 0
    private(set) var machineVersion: UInt32 = 1
    /// Nil before ClusterCreated.
    private(set) var clusterID: String?
    private(set) var created = OrderedSet<CreatedKey>()
    private(set) var outbox = OrderedSet<OutboxKey>()
    private(set) var queue = OrderedSet<QueueKey>()
    /// Runnable tasks that need no slot.
    private(set) var toWorkers = OrderedSet<QueueKey>()
    private(set) var jobs = JobIndex()
    /// The dry replays without an outcome.
    private(set) var replays = JobIndex()
    /// The budgets of evicted parents, by their last change.
    private(set) var keptBudgets = OrderedSet<Due<TaskKey>>()
    private(set) var bindings = BindingIndex()
    private(set) var waits = WaitIndex()
    private(set) var folds = FoldIndex()
    var sources = SourceIndex()
    var conversationTokens = ConversationTokenIndex()
    private(set) var reservations = ReservationIndex()
    /// The number of idempotency keys of each user.
    private(set) var idempotencyCounts = OrderedMap<BytesKey, Int>()
    var conversations = ConversationIndex()
    private(set) var restoring = OrderedSet<TaskKey>()
    private(set) var dependents = OrderedSet<DependentKey>()
    private(set) var assigned = OrderedSet<AssignedKey>()
    private(set) var permitWaits = OrderedSet<PermitWaitKey>()
    private(set) var permitHolders = OrderedMap<BytesKey, Int>()
    private(set) var flows = OrderedSet<FlowFinishKey>()
    private(set) var timers = Timers()
    private(set) var spendingDays = OrderedSet<SpendingDayKey>()
    /// The one that failed first comes first.
    private(set) var deadLetters = OrderedSet<OutboxKey>()
    private(set) var deadLetterOwners: OwnerIndex<OutboxKey> = OwnerIndex()
    /// Names of users by tenant, issuer and subject.
    private(set) var identities = OrderedMap<BytesKey, String>()
    private(set) var administrators = 0
    private(set) var owned = OrderedSet<OwnedKey>()
    private(set) var documents = DocumentIndex()
    /// Oldest first.
    private(set) var deletions = OrderedSet<OutboxKey>()
    /// By node id; at most `Limits.nodes`.
    private(set) var loads: [NodeLoad] = []

    private(set) var statusCounts = [Int](repeating: 0, count: TaskStatus.allCases.count + 1)
    private var queuedCounts = PriorityCounts()
    private(set) var heldCount = 0
    private(set) var waitingCount = 0
    /// Bytes of tasks that PostgreSQL has not taken.
    private(set) var outboxBytes: UInt64 = 0
    /// Bytes of tasks kept only for their grace: room that eviction can give back.
    private(set) var retainedBytes: UInt64 = 0
    /// Bytes of all other tasks: live, or not in PostgreSQL yet.
    private(set) var pinnedBytes: UInt64 = 0
    /// Result bytes that admission has set aside for live tasks.
    private(set) var reservedBytes: UInt64 = 0
    /// The part of `pinnedBytes` that PostgreSQL will free.
    private(set) var finishedBytes: UInt64 = 0
    private(set) var userLoads = OrderedMap<UserKey, UserLoad>()
    /// The tasks that a revocation holds.
    private(set) var revokedCount = 0
    private(set) var eventBytes: UInt64 = 0
    /// What rows name and the tables do not hold.
    private(set) var payloads = OrderedMap<StateHash, PayloadUse>()

    /// What an event costs in memory beside its record.
    static let eventOverheadBytes: UInt64 = 64
    /// What a task costs in memory beside its rows: keys, nodes of the tables, places in these indexes.
    static let taskOverheadBytes: UInt64 = 1_024

    // MARK: Tasks

    mutating func taskChanged(_ key: TaskKey, from old: TaskRecord?, to new: TaskRecord?) {
        precondition(old != nil || new != nil, "a change has a before or an after")
        if old?.createdRevision != new?.createdRevision {
            if let old { created.remove(CreatedKey(task: key, revision: old.createdRevision)) }
            if let new { created.insert(CreatedKey(task: key, revision: new.createdRevision)) }
        }
        moveInOutbox(key, from: old, to: new)
        moveInQueue(key, from: old, to: new)
        moveToWorkers(key, from: old, to: new)
        jobs.taskChanged(key, from: old?.jobs ?? [], to: new?.jobs ?? [])
        waits.taskChanged(key, from: old, to: new)
        folds.taskChanged(key, from: old, to: new)
        bindings.taskChanged(key, from: old, to: new)
        if old?.isRestoring == true { restoring.remove(key) }
        if new?.isRestoring == true { restoring.insert(key) }
        timers.jobResumptions.reschedule(key, from: old?.jobResumeAt ?? 0, to: new?.jobResumeAt ?? 0)
        moveOnNodes(key, from: old, to: new)
        movePermits(key, from: old, to: new)
        moveDependencies(key, from: old?.unmet ?? [], to: new?.unmet ?? [])
        timers.deadlines.reschedule(key, from: old?.deadlineAt ?? 0, to: new?.deadlineAt ?? 0)
        timers.cancelTimeouts.reschedule(key, from: old?.cancelAt ?? 0, to: new?.cancelAt ?? 0)
        timers.evictions.reschedule(key, from: old?.evictAt ?? 0, to: new?.evictAt ?? 0)
        timers.resumptions.reschedule(key, from: old?.resumeAt ?? 0, to: new?.resumeAt ?? 0)
        if let old { count(old, by: -1) }
        if let new { count(new, by: 1) }
        // The new record comes first, so that a user's entry is not removed in between.
        if let new { countForUser(new, by: 1) }
        if let old { countForUser(old, by: -1) }
    }

    private mutating func countForUser(_ record: TaskRecord, by sign: Int) {
        guard record.hasGrant, !record.isRetained else { return }
        let user = UserKey(record.grant.user)
        var load = userLoads[user] ?? UserLoad()
        Self.add(record.storedBytes + record.reservedBytes + Self.taskOverheadBytes, to: &load.bytes, sign)
        Self.add(record.reservedBytes, to: &load.reservedBytes, sign)
        if record.reservedBytes > 0, record.children == 0 { load.runningWithoutChildren += sign }
        if record.isOnNode { load.slots += sign }
        if load.bytes == 0 { userLoads.removeValue(forKey: user) } else { userLoads.updateValue(load, forKey: user) }
    }

    private mutating func moveInOutbox(_ key: TaskKey, from old: TaskRecord?, to new: TaskRecord?) {
        let before = old.flatMap { $0.isProjected ? nil : $0.revision }
        let after = new.flatMap { $0.isProjected ? nil : $0.revision }
        guard before != after else { return }
        if let before { outbox.remove(OutboxKey(revision: before, task: key)) }
        if let after { outbox.insert(OutboxKey(revision: after, task: key)) }
    }

    private mutating func moveInQueue(_ key: TaskKey, from old: TaskRecord?, to new: TaskRecord?) {
        let before = old.flatMap { Self.queueKey(of: $0, key) }
        let after = new.flatMap { Self.queueKey(of: $0, key) }
        guard before != after else { return }
        if let before {
            queue.remove(before)
            queuedCounts[before.priority] -= 1
        }
        if let after {
            queue.insert(after)
            queuedCounts[after.priority] += 1
        }
    }

    private mutating func moveToWorkers(_ key: TaskKey, from old: TaskRecord?, to new: TaskRecord?) {
        if let old, old.routeCode == .toWorkers, old.isRunnable { toWorkers.remove(Self.place(of: old, key)) }
        if let new, new.routeCode == .toWorkers, new.isRunnable { toWorkers.insert(Self.place(of: new, key)) }
    }

    private mutating func movePermits(_ key: TaskKey, from old: TaskRecord?, to new: TaskRecord?) {
        func wait(_ record: TaskRecord) -> PermitWaitKey? {
            guard !record.awaitedPermit.isEmpty else { return nil }
            return PermitWaitKey(permit: Self.permit(record.awaitedPermit, key), place: Self.place(of: record, key))
        }
        let (before, after) = (old.flatMap(wait), new.flatMap(wait))
        if before != after {
            if let before { permitWaits.remove(before) }
            if let after { permitWaits.insert(after) }
        }
        guard !(old?.permits ?? []).elementsEqual(new?.permits ?? [], by: { Bytes.equal($0, $1) }) else { return }
        // The new ones come first: what both have is never given back.
        for name in new?.permits ?? [] { hold(Self.permit(name, key), by: 1) }
        for name in old?.permits ?? [] { hold(Self.permit(name, key), by: -1) }
    }

    private mutating func hold(_ permit: BytesKey, by difference: Int) {
        let count = holders(of: permit) + difference
        precondition(count >= 0, "a permit is given back once")
        if count == 0 {
            permitHolders.removeValue(forKey: permit)
        } else {
            permitHolders.updateValue(count, forKey: permit)
        }
    }

    func holders(of permit: BytesKey) -> Int { permitHolders[permit] ?? 0 }

    /// The task that waits first for a permit.
    func firstWaiting(for permit: BytesKey) -> TaskKey? {
        guard let first = permitWaits.first(from: PermitWaitKey(permit: permit, place: nil)), first.permit == permit
        else { return nil }
        return first.place?.task
    }

    static func permit(_ name: String, _ task: TaskKey) -> BytesKey { BytesKey([task.tenant.utf8, name.utf8]) }

    func queuedCount(ofPriority priority: UInt32) -> Int { queuedCounts[priority] }

    private static func queueKey(of record: TaskRecord, _ key: TaskKey) -> QueueKey? {
        record.isRunnable && record.routeCode == .node && !record.isFolded ? place(of: record, key) : nil
    }

    private static func place(of record: TaskRecord, _ key: TaskKey) -> QueueKey {
        QueueKey(priority: record.priority, tag: record.queueTag, arrival: record.queueIndex, task: key)
    }

    private mutating func moveOnNodes(_ key: TaskKey, from old: TaskRecord?, to new: TaskRecord?) {
        let before = old.flatMap { $0.isOnNode ? $0.boot : nil }
        let after = new.flatMap { $0.isOnNode ? $0.boot : nil }
        guard before != after else { return }
        if let before {
            assigned.remove(AssignedKey(boot: before, task: key))
            occupy(before, by: -1)
        }
        if let after {
            assigned.insert(AssignedKey(boot: after, task: key))
            occupy(after, by: 1)
        }
    }

    private mutating func occupy(_ boot: SessionKey, by difference: Int) {
        guard let position = position(of: boot.node), loads[position].boot == boot.boot else { return }
        loads[position].used += difference
        precondition(loads[position].used >= 0, "a slot is freed once")
    }

    private mutating func moveDependencies(_ key: TaskKey, from old: [String], to new: [String]) {
        guard !old.isEmpty || !new.isEmpty else { return }
        guard !old.elementsEqual(new, by: { Bytes.equal($0, $1) }) else { return }
        for id in old {
            if let dependency = TaskKey(tenant: key.tenant, id: id) {
                dependents.remove(DependentKey(dependency: dependency, dependent: key))
            }
        }
        for id in new {
            if let dependency = TaskKey(tenant: key.tenant, id: id) {
                dependents.insert(DependentKey(dependency: dependency, dependent: key))
            }
        }
    }

    private mutating func count(_ record: TaskRecord, by sign: Int) {
        statusCounts[Int(record.status.rawValue)] += sign
        if record.status == .pending && record.held { heldCount += sign }
        if !record.revocation.isEmpty { revokedCount += sign }
        if record.status == .pending && !record.held && !record.unmet.isEmpty { waitingCount += sign }
        if !record.isProjected { Self.add(record.storedBytes, to: &outboxBytes, sign) }
        let cost = record.storedBytes + Self.taskOverheadBytes
        if record.isRetained {
            Self.add(cost + record.foldedBytes, to: &retainedBytes, sign)
        } else {
            Self.add(cost, to: &pinnedBytes, sign)
            if record.status.isTerminal { Self.add(cost, to: &finishedBytes, sign) }
        }
        Self.add(record.reservedBytes, to: &reservedBytes, sign)
        precondition(statusCounts[Int(record.status.rawValue)] >= 0, "a task is counted once")
    }

    private static func add(_ amount: UInt64, to total: inout UInt64, _ sign: Int) {
        if sign > 0 { total += amount } else { total -= amount }
    }

    // MARK: The other tables

    mutating func clusterChanged(to new: ClusterRecord) {
        settings = new.settings
        generation = UInt16(truncatingIfNeeded: new.generation)
        machineVersion = new.machineVersion
        clusterID = new.clusterID
    }

    mutating func nodeChanged(_ id: NodeID, to new: NodeRecord) {
        let boot = BootID(new.bootID)
        if let position = position(of: id) {
            if loads[position].boot != boot {
                loads[position].boot = boot
                loads[position].used = 0
                loads[position].isReleasing = false
            }
            loads[position].slots = Int(new.slots)
            loads[position].isAvailable = new.status == .available
        } else {
            let load = NodeLoad(
                node: id, boot: boot, slots: Int(new.slots), used: 0, isAvailable: new.status == .available,
                isReleasing: false)
            loads.insert(load, at: loads.firstIndex { id < $0.node } ?? loads.count)
        }
    }

    mutating func nodeRemoved(_ id: NodeID) {
        loads.removeAll { $0.node == id }
    }

    mutating func releaseChanged(_ boot: SessionKey, isPending: Bool) {
        guard let position = position(of: boot.node), loads[position].boot == boot.boot else { return }
        loads[position].isReleasing = isPending
    }

    mutating func idempotencyChanged(_ key: BytesKey, from old: IdempotencyRecord?, to new: IdempotencyRecord?) {
        timers.idempotencyExpiries.reschedule(key, from: old?.expiresAt ?? 0, to: new?.expiresAt ?? 0)
        if (old == nil) != (new == nil) { idempotencyCounts.add(old == nil ? 1 : -1, to: key.idempotencyOwner) }
    }

    mutating func reservationChanged(_ key: NumberKey, from old: ReservationRecord?, to new: ReservationRecord?) {
        reservations.reservationChanged(key.value, from: old, to: new)
        timers.reservationExpiries.reschedule(
            key, from: old?.reservation.expiresAt ?? 0, to: new?.reservation.expiresAt ?? 0)
    }

    mutating func runningSpendingChanged(
        _ key: BytesKey, from old: RunningSpendingRecord?, to new: RunningSpendingRecord?
    ) {
        timers.runningSpendingExpiries.reschedule(key, from: old?.dueAt ?? 0, to: new?.dueAt ?? 0)
    }

    mutating func tombstoneChanged(_ key: TaskKey, from old: TombstoneRecord?, to new: TombstoneRecord?) {
        timers.tombstoneExpiries.reschedule(key, from: old?.expiresAt ?? 0, to: new?.expiresAt ?? 0)
    }

    mutating func keptBudgetChanged(_ key: TaskKey, from old: BudgetRecord?, to new: BudgetRecord?) {
        keptBudgets.reschedule(key, from: old?.changedAt ?? 0, to: new?.changedAt ?? 0)
    }

    mutating func flowChanged(_ flow: BytesKey, from old: FlowRecord?, to new: FlowRecord?) {
        let priority = UInt32(flow.bytes.first ?? 0)
        if let old { flows.remove(FlowFinishKey(priority: priority, finish: old.finish, flow: flow)) }
        if let new { flows.insert(FlowFinishKey(priority: priority, finish: new.finish, flow: flow)) }
    }

    mutating func providerChanged(_ key: BytesKey, from old: ProviderRecord?, to new: ProviderRecord?) {
        timers.breakers.reschedule(key, from: old?.dueAt ?? 0, to: new?.dueAt ?? 0)
    }

    mutating func queueChanged(_ key: BytesKey, from old: QueueRecord?, to new: QueueRecord?) {
        timers.queueResumptions.reschedule(key, from: old?.resumeAt ?? 0, to: new?.resumeAt ?? 0)
    }

    mutating func replayChanged(_ key: NumberKey, from old: ReplayRecord?, to new: ReplayRecord?) {
        guard let task = (new ?? old)?.task else { preconditionFailure("a replay names a task") }
        replays.taskChanged(task, from: old?.openJobs ?? [], to: new?.openJobs ?? [])
        timers.replayExpiries.reschedule(key, from: old?.expiresAt ?? 0, to: new?.expiresAt ?? 0)
    }

    mutating func spendingChanged(_ key: BytesKey, from old: SpendingRecord?, to new: SpendingRecord?) {
        guard old?.day != new?.day else { return }
        if let old { spendingDays.remove(SpendingDayKey(day: old.day, row: key)) }
        if let new { spendingDays.insert(SpendingDayKey(day: new.day, row: key)) }
    }

    mutating func deadLetterChanged(_ key: TaskKey, from old: DeadLetterRecord?, to new: DeadLetterRecord?) {
        if let old { deadLetters.remove(OutboxKey(revision: old.revision, task: key)) }
        if let new { deadLetters.insert(OutboxKey(revision: new.revision, task: key)) }
        if let old { deadLetterOwners.remove(OutboxKey(revision: old.revision, task: key), of: old.createdBy) }
        if let new { deadLetterOwners.insert(OutboxKey(revision: new.revision, task: key), of: new.createdBy) }
    }

    mutating func userChanged(_ user: (tenant: String, name: String), from old: UserRecord?, to new: UserRecord) {
        if let old, let identity = old.spec.identity(tenant: user.tenant) { identities.removeValue(forKey: identity) }
        if let identity = new.spec.identity(tenant: user.tenant) { identities.updateValue(user.name, forKey: identity) }
        if old?.spec.isAdministrator == true { administrators -= 1 }
        if new.spec.isAdministrator { administrators += 1 }
    }

    mutating func credentialChanged(_ key: BytesKey, from old: CredentialRecord?, to new: CredentialRecord?) {
        timers.credentialExpiries.reschedule(key, from: old?.expiresAt ?? 0, to: new?.expiresAt ?? 0)
        func place(_ record: CredentialRecord) -> OwnedKey {
            guard let tenant = key.tenantAndName?.tenant else { preconditionFailure("its key has a tenant") }
            return OwnedKey(
                owner: BytesKey([tenant.utf8, record.spec.owner.utf8]), revision: record.createdRevision,
                credential: key)
        }
        if let old { owned.remove(place(old)) }
        if let new { owned.insert(place(new)) }
    }

    mutating func documentChanged(_ key: BytesKey, from old: DocumentRecord?, to new: DocumentRecord?) {
        timers.documentExpiries.reschedule(key, from: old?.expiresAt ?? 0, to: new?.expiresAt ?? 0)
        if let old { documents.remove(old, at: key) }
        if let new { documents.insert(new, at: key) }
    }

    mutating func deletionChanged(_ key: TaskKey, from old: DeletionRecord?, to new: DeletionRecord?) {
        if let old {
            deletions.remove(OutboxKey(revision: old.revision, task: key))
            outbox.remove(OutboxKey(revision: old.revision, task: key))
        }
        guard let new else { return }
        deletions.insert(OutboxKey(revision: new.revision, task: key))
        if !new.isPersisted { outbox.insert(OutboxKey(revision: new.revision, task: key)) }
    }

    mutating func eventAdded(byteCount: Int) { eventBytes += UInt64(byteCount) + Self.eventOverheadBytes }
    mutating func eventRemoved(byteCount: Int) { eventBytes -= UInt64(byteCount) + Self.eventOverheadBytes }

    // MARK: Payloads

    /// The new ones come first: what both name never goes.
    mutating func payloadsChanged(from old: [PayloadPart], to new: [PayloadPart]) {
        for part in new { count(part, by: 1) }
        for part in old { count(part, by: -1) }
    }

    private mutating func count(_ part: PayloadPart, by difference: Int) {
        guard let digest = part.digest else { preconditionFailure("records in the state name digests") }
        var use = payloads[digest] ?? PayloadUse(length: part.length, count: 0)
        precondition(use.length == part.length, "a digest has one length")
        if difference > 0 { use.count += 1 } else { use.count -= 1 }
        if use.count == 0 {
            payloads.removeValue(forKey: digest)
        } else {
            payloads.updateValue(use, forKey: digest)
        }
    }

    // MARK: Reading

    func position(of node: NodeID) -> Int? { loads.firstIndex { $0.node == node } }
    func load(of node: NodeID) -> NodeLoad? { position(of: node).map { loads[$0] } }
    var freeSlots: Int { loads.reduce(0) { $0 + $1.free } }

    /// The available node with the most free slots, the lowest id among equals; nil if none has any.
    var roomiestNode: NodeLoad? { roomiestNode(besides: nil) }

    func roomiestNode(besides spared: NodeID?) -> NodeLoad? {
        var best: NodeLoad?
        for load in loads where load.free > (best?.free ?? 0) && load.node != spared { best = load }
        return best
    }
}

/// A count for each priority.
private struct PriorityCounts: Sendable {
    private var counts = [Int](repeating: 0, count: 11)

    subscript(priority: UInt32) -> Int {
        get { counts[Int(priority)] }
        set {
            precondition(newValue >= 0, "what is counted out was counted in")
            counts[Int(priority)] = newValue
        }
    }
}
