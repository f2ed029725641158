import Synchronization

/// The running probes of keys. Calls that fail at the same time share one probe.
final class KeyProbes: Sendable {
    enum Topic: Sendable, Hashable {
        case access, rateLimit, hang, health
        case betaFlag(String)
    }

    struct Subject: Sendable, Hashable {
        let deployment: DeploymentID
        let key: UInt64
        var topic = Topic.access
    }

    enum Verdict: Sendable, Equatable {
        case accepted
        case refused
        /// The model does not exist, or the key is valid only for other models.
        case modelUnavailable
        /// The key's file now holds another key.
        case replaced
        case limited(retryAfter: Duration?)
        /// The probe failed for a reason that says nothing about the key.
        case unknown
    }

    private let waiters = Mutex<[Subject: [AsyncStream<Verdict>.Continuation]]>([:])

    /// Starts the probe unless one is running. The probe continues if the caller is cancelled or its time is up.
    func verdict(
        on subject: Subject, until end: ContinuousClock.Instant, probe: @escaping @Sendable () async -> Verdict
    ) async -> Verdict {
        let (results, waiter) = AsyncStream<Verdict>.makeStream()
        let isFirst = waiters.withLock { waiters in
            waiters[subject, default: []].append(waiter)
            return waiters[subject]?.count == 1
        }
        if isFirst {
            Task.detached {
                let verdict = await probe()
                for waiter in self.waiters.withLock({ $0.removeValue(forKey: subject) }) ?? [] { waiter.yield(verdict) }
            }
        }
        let timeout = Task {
            try? await Task.sleep(until: end, clock: .continuous)
            waiter.finish()
        }
        defer { timeout.cancel() }
        var iterator = results.makeAsyncIterator()
        return await iterator.next() ?? .unknown
    }
}
