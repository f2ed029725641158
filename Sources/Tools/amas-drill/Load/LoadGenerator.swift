import Synchronization

/// Open-loop load: requests leave by the clock, whether or not earlier ones were answered, and none is repeated.
final class LoadGenerator: Sendable {
    let sender: RequestSender
    private let plan: Mutex<RequestPlan>
    private let record = Mutex<[Operation]>([])
    private let inFlight = Atomic(0)
    private let counts = Mutex((good: 0, all: 0))

    init(sender: RequestSender, seed: UInt64) {
        self.sender = sender
        plan = Mutex(RequestPlan(seed: seed))
    }

    /// In the order in which they ended.
    var operations: [Operation] { record.withLock { $0 } }

    /// The share of the measured requests that have succeeded so far.
    var availability: Double { counts.withLock { $0.all == 0 ? 1 : Double($0.good) / Double($0.all) } }

    /// A counter of the acknowledged writes to keys that are first used from now on. Each of these needed a quorum.
    func countNewWrites() -> @Sendable () -> Int {
        let (lastKey, recorded) = (plan.withLock { $0.lastKey }, record.withLock { $0.count })
        return {
            self.record.withLock { $0[recorded...].count { $0.key > lastKey && $0.isWrite && $0.isAcknowledged } }
        }
    }

    /// Sends until the task is cancelled, then waits for what is under way.
    /// - Throws: `DrillError.failed` at `Limits.requests`.
    func run(_ workload: Workload, isMeasured: Bool = true) async throws {
        let start = sender.clock.now
        try await withThrowingDiscardingTaskGroup { group in
            for number in 0..<Limits.requests {
                let due = start + Double(number) / Double(workload.rate)
                guard (try? await sender.clock.sleep(until: due)) != nil else { return }
                let request = plan.withLock { $0.next(of: workload) }
                guard inFlight.load(ordering: .relaxed) < Limits.requestsInFlight else {
                    let now = sender.clock.now
                    let unsent = Operation(
                        kind: request.kind, key: request.key, due: due, sent: now, ended: now, failure: "not sent")
                    note(unsent, isMeasured: isMeasured)
                    continue
                }
                inFlight.add(1, ordering: .relaxed)
                // Unstructured, so that the end of the load does not cancel it.
                let answer = Task { await sender.send(request, due: due, timeoutSeconds: workload.timeoutSeconds) }
                group.addTask {
                    self.note(await answer.value, isMeasured: isMeasured)
                    self.inFlight.subtract(1, ordering: .relaxed)
                }
            }
            throw DrillError.failed("the load stopped after \(Limits.requests) requests; lower the rate")
        }
    }

    /// Reads every acknowledged task once more, and insists on an answer.
    /// - Throws: `DrillError.timedOut` if the cluster gives none.
    func readEverything() async throws {
        let tasks = Dictionary(operations.compactMap { each in each.task.map { ($0, each.key) } }) { first, _ in first }
        try await withThrowingTaskGroup(of: Void.self) { group in
            for (number, (task, key)) in tasks.enumerated() {
                if number >= Limits.concurrentReads { try await group.next() }
                group.addTask { try await self.read(RequestPlan.Request(kind: .read, key: key, task: task)) }
            }
            while try await group.next() != nil {}
        }
    }

    private func read(_ request: RequestPlan.Request) async throws {
        try await wait(for: "the final read of key \(request.key)") {
            let read = await sender.send(request, due: sender.clock.now, timeoutSeconds: Limits.probeSeconds)
            note(read, isMeasured: false)
            return read.status == 200 || read.status == 404
        }
    }

    private func note(_ operation: Operation, isMeasured: Bool) {
        var operation = operation
        operation.isMeasured = isMeasured
        if operation.kind == .create, let task = operation.task {
            plan.withLock { $0.created(task, key: operation.key) }
        }
        if isMeasured { counts.withLock { $0 = ($0.good + (operation.isGood ? 1 : 0), $0.all + 1) } }
        record.withLock { $0.append(operation) }
    }
}
