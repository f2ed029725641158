import ClusterState
import Orchestration
import Synchronization

/// The claims that wait on this node. It wakes only as many as there are jobs, so idle workers add no log entries.
package final class ClaimWaiters: Sendable {
    package struct Queue: Hashable, Sendable {
        package var tenant: String
        package var name: String

        package init(tenant: String, name: String) {
            self.tenant = tenant
            self.name = name
        }
    }

    /// Jobs that one claim of this node is about to take, by queue.
    package typealias Share = [Queue: Int]

    private struct Waiter {
        var queues: [Queue]
        var limit: Int
        var continuation: CheckedContinuation<Share, Never>
    }

    private struct State {
        var lastNumber: UInt64 = 0
        var waiters: [UInt64: Waiter] = [:]
        /// The numbers of each queue's waiters, oldest first.
        var lines: [Queue: [UInt64]] = [:]
        var reserved: Share = [:]

        mutating func reserve(_ queues: [Queue], limit: Int, in cluster: ClusterState) -> Share {
            var (share, left) = (Share(), limit)
            for queue in queues {
                let waiting = cluster.jobCounts(tenant: queue.tenant, queue: queue.name).waiting
                let count = min(left, waiting - reserved[queue, default: 0])
                guard count > 0 else { continue }
                (share[queue], left) = (count, left - count)
                reserved[queue, default: 0] += count
            }
            return share
        }

        mutating func remove(_ number: UInt64) -> Waiter? {
            guard let waiter = waiters.removeValue(forKey: number) else { return nil }
            for queue in waiter.queues {
                lines[queue]?.removeAll { $0 == number }
                if lines[queue]?.isEmpty == true { lines[queue] = nil }
            }
            return waiter
        }
    }

    private let state = Mutex(State())
    private let cluster: any ClusterService

    init(cluster: any ClusterService) { self.cluster = cluster }

    /// Empty if there is no job. A share must be given back with `release`.
    package func reserve(_ queues: [Queue], limit: Int) -> Share {
        state.withLock { $0.reserve(queues, limit: limit, in: cluster.state) }
    }

    /// Waits for a share; empty at the deadline, and if the calling task is cancelled.
    package func wait(_ queues: [Queue], limit: Int, until deadline: ContinuousClock.Instant) async -> Share {
        let number = state.withLock { state in
            state.lastNumber += 1
            return state.lastNumber
        }
        let giveUp: @Sendable () -> Void = {
            self.state.withLock { $0.remove(number) }?.continuation.resume(returning: [:])
        }
        let timer = Task { if (try? await Task.sleep(until: deadline)) != nil { giveUp() } }
        defer { timer.cancel() }
        return await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                state.withLock { state in
                    state.waiters[number] = Waiter(queues: queues, limit: limit, continuation: continuation)
                    for queue in queues { state.lines[queue, default: []].append(number) }
                }
                if Task.isCancelled || ContinuousClock.now >= deadline { giveUp() } else { wake() }
            }
        } onCancel: {
            giveUp()
        }
    }

    package func release(_ share: Share) {
        state.withLock { state in
            for (queue, count) in share {
                state.reserved[queue, default: 0] -= count
                if state.reserved[queue] == 0 { state.reserved[queue] = nil }
            }
        }
        wake()
    }

    /// Called after each batch of the log.
    package func wake() {
        let woken: [(Waiter, Share)] = state.withLock { state in
            guard !state.lines.isEmpty else { return [] }
            let current = cluster.state
            var woken: [(Waiter, Share)] = []
            for queue in state.lines.keys {
                while let number = state.lines[queue]?.first, let waiter = state.waiters[number] {
                    let share = state.reserve(waiter.queues, limit: waiter.limit, in: current)
                    guard !share.isEmpty else { break }
                    _ = state.remove(number)
                    woken.append((waiter, share))
                }
            }
            return woken
        }
        for (waiter, share) in woken { waiter.continuation.resume(returning: share) }
    }
}
