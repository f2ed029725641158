package import ClusterState
import Orchestration
import SwiftProtobuf
import Synchronization

/// The claims that wait on this node. It wakes only as many as there are jobs, so idle workers add no log entries.
package final class ClaimWaiters: Sendable {
    fileprivate struct Queue: Hashable, Sendable {
        var tenant: String
        var name: String
    }

    /// What a claim can take.
    package struct Request: Sendable {
        fileprivate let queues: [Queue]
        fileprivate let filter: JobFilter
        fileprivate let limit: Int
        /// The lease under which any node may hand it a step. That ends its wait with an empty share.
        package var offeredLease: StateHash?

        package init(_ claim: JobsClaimed, tenant: String, limit: Int) {
            queues = claim.queues.map { Queue(tenant: tenant, name: $0) }
            filter = JobFilter(claim)
            self.limit = limit
        }
    }

    /// Jobs that one claim of this node is about to take, by class.
    package typealias Share = [JobClass: Int]

    private struct Waiter {
        var request: Request
        var continuation: CheckedContinuation<Share, Never>
    }

    private struct State {
        var lastNumber: UInt64 = 0
        var waiters: [UInt64: Waiter] = [:]
        /// The numbers of each queue's waiters, oldest first.
        var lines: [Queue: [UInt64]] = [:]
        var reserved: Share = [:]
        var offers: [StateHash: UInt64] = [:]

        /// The waiting jobs of a queue that no claim of this node is about to take.
        func free(in queue: Queue, of cluster: ClusterState) -> [(jobClass: JobClass, count: Int)] {
            cluster.jobClasses(tenant: queue.tenant, queue: queue.name)
                .map { (jobClass: $0.jobClass, count: $0.waiting - reserved[$0.jobClass, default: 0]) }
                .filter { $0.count > 0 }
        }

        mutating func reserve(_ request: Request, in cluster: ClusterState) -> Share {
            var (share, left) = (Share(), request.limit)
            for queue in request.queues {
                for (jobClass, free) in free(in: queue, of: cluster)
                where left > 0 && request.filter.accepts(jobClass, in: cluster) {
                    let count = min(left, free)
                    (share[jobClass], left) = (count, left - count)
                    reserved[jobClass, default: 0] += count
                }
            }
            return share
        }

        mutating func remove(_ number: UInt64) -> Waiter? {
            guard let waiter = waiters.removeValue(forKey: number) else { return nil }
            if let lease = waiter.request.offeredLease { offers[lease] = nil }
            for queue in waiter.request.queues {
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
    package func reserve(_ request: Request) -> Share {
        state.withLock { $0.reserve(request, in: cluster.state) }
    }

    /// Waits for a share; empty at the deadline, and if the calling task is cancelled.
    package func wait(_ request: Request, until deadline: ContinuousClock.Instant) async -> Share {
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
                    state.waiters[number] = Waiter(request: request, continuation: continuation)
                    for queue in request.queues { state.lines[queue, default: []].append(number) }
                    if let lease = request.offeredLease { state.offers[lease] = number }
                }
                let isServed = request.offeredLease.flatMap { cluster.state.readableJob(leased: $0) } != nil
                if isServed || Task.isCancelled || ContinuousClock.now >= deadline { giveUp() } else { wake() }
            }
        } onCancel: {
            giveUp()
        }
    }

    package func release(_ share: Share) {
        state.withLock { state in
            for (jobClass, count) in share {
                state.reserved[jobClass, default: 0] -= count
                if state.reserved[jobClass] == 0 { state.reserved[jobClass] = nil }
            }
        }
        wake()
    }

    func wake(holderOf lease: StateHash) {
        let waiter: Waiter? = state.withLock { state in
            guard let number = state.offers[lease] else { return nil }
            return state.remove(number)
        }
        waiter?.continuation.resume(returning: [:])
    }

    /// Called after each batch of the log.
    package func wake() {
        let woken: [(Waiter, Share)] = state.withLock { state in
            guard !state.lines.isEmpty else { return [] }
            let current = cluster.state
            var woken: [(Waiter, Share)] = []
            for (queue, line) in state.lines {
                var free = state.free(in: queue, of: current)
                for number in line {
                    if free.isEmpty { break }
                    guard let waiter = state.waiters[number],
                        free.contains(where: { waiter.request.filter.accepts($0.jobClass, in: current) })
                    else { continue }
                    woken.append((waiter, state.reserve(waiter.request, in: current)))
                    _ = state.remove(number)
                    free = state.free(in: queue, of: current)
                }
            }
            return woken
        }
        for (waiter, share) in woken { waiter.continuation.resume(returning: share) }
    }
}
