import SwiftProtobuf

/// Finds the tasks that a timeout, a message or a relative affects.
struct WaitIndex: Sendable {
    /// A task under the value by which it is looked up.
    struct Entry<Key: Comparable & Sendable>: Comparable, Sendable {
        let key: Key
        let task: TaskKey

        static func < (left: Entry, right: Entry) -> Bool {
            left.key == right.key ? left.task < right.task : left.key < right.key
        }
    }

    /// By the wall time of the task's first timeout.
    private(set) var timeouts = OrderedSet<Entry<UInt64>>()
    /// By the first `dueElapsed` of the task's countdowns.
    private(set) var countdowns = OrderedSet<Entry<UInt64>>()
    /// By the first `latestAt` of the task's countdowns.
    private(set) var countdownLimits = OrderedSet<Entry<UInt64>>()
    /// By the elapsed time of the task's deadline.
    private(set) var deadlines = OrderedSet<Entry<UInt64>>()
    /// The unfinished tasks, under each of their ancestors.
    private(set) var descendants = OrderedSet<Entry<TaskKey>>()
    /// The same for finished tasks.
    private(set) var finishedDescendants = OrderedSet<Entry<TaskKey>>()
    /// Those of `descendants` that have reserved budget.
    private(set) var reserving = OrderedSet<Entry<TaskKey>>()
    /// The unfinished descendants of turns, under the incarnation of their conversation.
    private(set) var conversationDescendants = OrderedSet<Entry<UInt64>>()
    /// The unfinished tasks of each conversation token, those that it has sent, and those that have reserved budget.
    private(set) var tokenTasks = OrderedSet<Entry<UInt64>>()
    private(set) var tokenTurns = OrderedSet<Entry<UInt64>>()
    private(set) var tokenReserving = OrderedSet<Entry<UInt64>>()
    /// By the permit of the concurrency key that the task holds.
    private(set) var keyHolders = OrderedSet<Entry<BytesKey>>()
    /// The tasks that have an open approval, although their status is not `waitingApproval`.
    private(set) var activeWithApproval = OrderedSet<TaskKey>()
    private(set) var suspendedSteps = 0

    mutating func taskChanged(_ key: TaskKey, from old: TaskRecord?, to new: TaskRecord?) {
        suspendedSteps += (new?.suspensions.count ?? 0) - (old?.suspensions.count ?? 0)
        timeouts.move(key, from: old?.firstTimeoutWall, to: new?.firstTimeoutWall)
        let before = old?.runningCountdowns ?? []
        let after = new?.runningCountdowns ?? []
        if !(before.isEmpty && after.isEmpty) {
            countdowns.move(key, from: before.map(\.dueElapsed).min(), to: after.map(\.dueElapsed).min())
            countdownLimits.move(key, from: before.map(\.latestAt).min(), to: after.map(\.latestAt).min())
        }
        if old?.isActiveWithApproval == true { activeWithApproval.remove(key) }
        if new?.isActiveWithApproval == true { activeWithApproval.insert(key) }
        deadlines.move(key, from: old?.runningDeadline, to: new?.runningDeadline)
        keyHolders.move(key, from: old?.keyPermit(of: key), to: new?.keyPermit(of: key))
        conversationDescendants.move(key, from: old?.openConversation, to: new?.openConversation)
        if old?.spendingToken != nil || new?.spendingToken != nil {
            tokenTasks.move(key, from: old?.spendingToken, to: new?.spendingToken)
            tokenTurns.move(key, from: old?.sendingToken, to: new?.sendingToken)
            tokenReserving.move(key, from: old?.reservingToken, to: new?.reservingToken)
        }
        for ancestor in (new ?? old)?.ancestors(of: key) ?? [] {
            finishedDescendants.move(
                key, from: old?.status.isTerminal == true ? ancestor : nil,
                to: new?.status.isTerminal == true ? ancestor : nil)
            descendants.move(
                key, from: old?.status.isTerminal == false ? ancestor : nil,
                to: new?.status.isTerminal == false ? ancestor : nil)
            reserving.move(
                key, from: old?.allReservations.isEmpty == false ? ancestor : nil,
                to: new?.allReservations.isEmpty == false ? ancestor : nil)
        }
    }
}

extension OrderedSet {
    fileprivate mutating func move<Key>(_ task: TaskKey, from old: Key?, to new: Key?)
    where Element == WaitIndex.Entry<Key> {
        guard old != new else { return }
        if let old { remove(Element(key: old, task: task)) }
        if let new { insert(Element(key: new, task: task)) }
    }

    func tasks<Key>(under key: Key, startingAt start: TaskKey? = nil) -> some Sequence<TaskKey>
    where Element == WaitIndex.Entry<Key> {
        from(Element(key: key, task: start ?? TaskKey(beforeTasksOf: ""))).lazy.prefix { $0.key == key }.map(\.task)
    }
}

extension TaskRecord {
    /// Only workers have steps of it to run, and all of those wait.
    public var isSuspended: Bool { status == .pending && routeCode == .withWorkers && jobs.isEmpty }

    /// The parent comes first.
    public func ancestors(of key: TaskKey) -> [TaskKey] {
        guard hasLineage else { return [] }
        return lineage.ancestors.compactMap { TaskKey(tenant: key.tenant, id: $0) }.filter { $0 != key }
    }

    var allReservations: [BudgetReservation] { reservations + jobs.flatMap(\.lease.reservations) }

    fileprivate var openConversation: UInt64? {
        hasLineage && lineage.hasConversation && !status.isTerminal ? lineage.conversation.incarnation : nil
    }

    fileprivate var isActiveWithApproval: Bool {
        !approvalWaits.isEmpty && status != .waitingApproval && !status.isTerminal
    }

    fileprivate var spendingToken: UInt64? { conversationToken == 0 || status.isTerminal ? nil : conversationToken }
    fileprivate var sendingToken: UInt64? { hasLineage ? nil : spendingToken }
    fileprivate var reservingToken: UInt64? { allReservations.isEmpty ? nil : spendingToken }

    fileprivate var runningDeadline: UInt64? { deadlineAt == 0 || deadlineElapsed == 0 ? nil : deadlineElapsed }

    private var canTimeOut: Bool {
        !(suspensions.isEmpty && approvals.isEmpty && approvalWaits.isEmpty) && !status.isTerminal
            && status != .cancelling
    }

    fileprivate var runningCountdowns: [Countdown] {
        guard canTimeOut else { return [] }
        let ofApprovals = openApprovals.filter(\.hasCountdown).map(\.countdown)
        return suspensions.filter(\.hasCountdown).map(\.countdown) + ofApprovals
    }

    fileprivate var firstTimeoutWall: UInt64? {
        guard canTimeOut else { return nil }
        let times = suspensions.map(\.dueWall) + openApprovals.map(\.dueWall)
        return times.filter { $0 != 0 }.min()
    }

    fileprivate func keyPermit(of key: TaskKey) -> BytesKey? {
        permits.first { $0.utf8.starts(with: "key:".utf8) }.map { Indexes.permit($0, key) }
    }
}

extension Lineage {
    static let callDigestBytes = 16

    func isValid(_ limits: Limits) -> Bool {
        ancestors.count <= limits.ancestors && attached <= ancestors.count && callDigest.count <= Self.callDigestBytes
            && owners <= ancestors.count && ancestors.allSatisfy { $0.utf8.count <= limits.identifierBytes }
            && Set(ancestors.map { Array($0.utf8) }).count == ancestors.count
    }
}

extension WaitRecord {
    /// What its conditions count towards the task's limit for checkpoints.
    var byteCount: UInt64 { (topics + children).reduce(0) { $0 + UInt64($1.utf8.count) } }
}
