import AgentRuntime

/// Decides which due documents of one queue start. Their owners take turns.
///
/// Documents whose last attempt has failed take turns in slots of their own, so they hold up no other.
struct DispatchSlots {
    typealias Instant = ContinuousClock.Instant

    struct Policy: Sendable {
        var concurrency: Int
        /// The shortest time between two starts.
        var interval = Duration.zero
        /// Whether a slow document gives up its slot. False if the concurrency protects a platform or an order.
        var passesSlowWork = false
    }

    private struct Failures {
        var count: Int
        var last: Instant
        var owner: String
    }

    static let tick = Duration.milliseconds(50)
    static let slowAfter = Duration.milliseconds(250)
    /// Bounds the documents in flight, including the slow ones.
    static let maximumRunning = 512
    /// A document with fewer failures than this is retried before its owner's others.
    private static let persistentFailures = 3

    let commits: PendingCommits = PendingCommits()
    private var running: [String: (since: Instant, owner: String)] = [:]
    private var queue: FairQueue<String> = FairQueue()
    /// The owners of the documents that wait for a slot, because finding one can take a decoding.
    private var owners: [String: String] = [:]
    /// The owner of each document that has a retry slot.
    private var retrying: [String: String] = [:]
    private var retries: FairQueue<String> = FairQueue()
    private var waiting: Set<String> = []
    private var failures: [String: Failures] = [:]
    private var nextStart: Instant

    init(at now: Instant) { nextStart = now }

    func isIdle(at now: Instant) -> Bool { running.isEmpty && retrying.isEmpty && waiting.isEmpty && nextStart <= now }

    /// Returns the documents to start now, and gives each a slot.
    /// - Parameter due: the IDs of all due documents, the earliest first.
    /// - Parameter owner: the owner of the document at a position in `due`.
    mutating func start(
        among due: [String], _ policy: Policy, at now: Instant, owner: (Int) -> String = { _ in "" }
    ) -> Set<String> {
        var started: Set<String> = []
        let passesSlowWork: Bool = policy.passesSlowWork && commits.count < policy.concurrency
        var occupied = running.values.count { !passesSlowWork || now - $0.since < Self.slowAfter }
        while nextStart <= now, occupied < policy.concurrency, running.count < Self.maximumRunning {
            if started.isEmpty { enqueue(due, perOwner: policy.concurrency + 1, owner) }
            guard let (user, id) = queue.first() else { break }
            queue.start(user)
            owners[id] = nil
            running[id] = (now, user)
            occupied += 1
            started.insert(id)
            pace(policy, at: now)
        }
        guard !failures.isEmpty, retrying.count < policy.concurrency else { return started }
        let stillDue = Set(due)
        failures = failures.filter { stillDue.contains($0.key) }
        let turns = failures.filter { !isBusy($0.key) }.sorted {
            ($0.value.count, $0.value.last) < ($1.value.count, $1.value.last)
        }
        retries.replaceAll(with: turns.map { (owner: $0.value.owner, element: $0.key) })
        while nextStart <= now, retrying.count < policy.concurrency, let (user, id) = retries.first() {
            retries.start(user)
            retrying[id] = user
            started.insert(id)
            pace(policy, at: now)
        }
        return started
    }

    /// Records how an attempt has ended. The document does not start again before `release`.
    mutating func record(_ progress: Dispatcher.Progress, of id: String, at now: Instant) {
        switch progress {
        case .blocked: return
        case .now, .later:
            failures[id] = nil
            vacateRetry(id)
        case .failed:
            // A failed retry keeps its slot while it waits, which bounds the rate of retries.
            failures[id] = Failures(
                count: min((failures[id]?.count ?? 0) + 1, Self.persistentFailures), last: now,
                owner: running[id]?.owner ?? retrying[id] ?? "")
        }
        vacate(id)
        waiting.insert(id)
    }

    mutating func release(_ id: String) {
        vacate(id)
        vacateRetry(id)
        waiting.remove(id)
    }

    /// Queues the earliest documents of each owner that can start.
    private mutating func enqueue(_ due: [String], perOwner limit: Int, _ findOwner: (Int) -> String) {
        // Documents that left their queue without a start would otherwise stay for ever.
        if owners.count > 2 * due.count { owners = [:] }
        var counts: [String: Int] = [:]
        var candidates: [(owner: String, element: String)] = []
        for (position, id) in due.enumerated() {
            let known: String? = owners[id]
            guard known != nil || failures[id] == nil && !isBusy(id) else { continue }
            let owner: String = known ?? findOwner(position)
            if known == nil { owners[id] = owner }
            guard counts[owner, default: 0] < limit else { continue }
            counts[owner, default: 0] += 1
            candidates.append((owner, id))
        }
        queue.replaceAll(with: candidates)
    }

    private mutating func vacate(_ id: String) {
        if let slot = running.removeValue(forKey: id) { queue.finish(slot.owner) }
    }

    private mutating func vacateRetry(_ id: String) {
        if let owner = retrying.removeValue(forKey: id) { retries.finish(owner) }
    }

    private func isBusy(_ id: String) -> Bool { running[id] != nil || retrying[id] != nil || waiting.contains(id) }

    /// Within one tick, starts may catch up, so that the tick does not bound the rate.
    private mutating func pace(_ policy: Policy, at now: Instant) {
        nextStart = max(nextStart, now - (policy.interval < Self.tick ? Self.tick : .zero)) + policy.interval
    }
}
