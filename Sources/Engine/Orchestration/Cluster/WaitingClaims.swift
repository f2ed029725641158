import ClusterState
import SwiftProtobuf
import Synchronization

/// The claims that wait on any node. A command that makes a worker's step ready takes one along into its entry.
final class WaitingClaims: Sendable {
    private struct Queue: Hashable {
        let tenant: String
        let name: String
    }

    private struct Offer {
        let claim: JobsClaimed
        let expiry: ContinuousClock.Instant
    }

    /// A claim beyond these limits gets its step in an entry of its own.
    private static let offersPerQueue = 64
    private static let queueLimit = 1_024

    /// Sorted by number.
    private let offers = Mutex<[Queue: [Offer]]>([:])

    /// - Parameter bytes: an encoded `ClaimNotice`.
    func receive(_ bytes: [UInt8]) {
        guard let notice = try? ClaimNotice(serializedBytes: bytes), let name = notice.claim.queues.first else {
            return
        }
        let queue = Queue(tenant: notice.tenant, name: name)
        let now = ContinuousClock.now
        offers.withLock { offers in
            var line = offers.removeValue(forKey: queue) ?? []
            line.removeAll { $0.expiry <= now || $0.claim.offer == notice.claim.offer }
            if notice.milliseconds > 0 {
                let place = line.firstIndex { $0.claim.offer.number > notice.claim.offer.number } ?? line.endIndex
                line.insert(Offer(claim: notice.claim, expiry: now + .milliseconds(notice.milliseconds)), at: place)
            }
            if offers.count >= Self.queueLimit { offers.remove(at: offers.startIndex) }
            if !line.isEmpty { offers[queue] = Array(line.suffix(Self.offersPerQueue)) }
        }
    }

    /// The oldest claim that may get a step from this command. Apply decides whether it does.
    func take(for body: Command.OneOf_Body, tenant: String, in state: @autoclosure () -> ClusterState) -> JobsClaimed? {
        guard let step = Self.step(readiedBy: body, tenant: tenant, in: state) else { return nil }
        let queue = Queue(tenant: tenant, name: step.queue)
        let current = state()
        guard current.supportsBatches else { return nil }
        let now = ContinuousClock.now
        return offers.withLock { offers in
            offers[queue]?.removeAll { $0.expiry <= now || !current.isOfferOpen($0.claim, tenant: tenant) }
            let place = offers[queue]?.firstIndex { $0.claim.agents.isEmpty || $0.claim.agents.contains(step.agent) }
            guard let place else { return nil }
            return offers[queue]?.remove(at: place).claim
        }
    }

    private static func step(readiedBy body: Command.OneOf_Body, tenant: String, in state: () -> ClusterState)
        -> PlanStep?
    {
        func suspendedStep(of id: String) -> PlanStep? {
            guard let task = TaskKey(tenant: tenant, id: id).flatMap({ state().task($0) }) else { return nil }
            return task.record.suspensions.first.map { task.spec.steps[Int($0.step)] }
        }
        switch body {
        case .submitTask(let command): return command.spec.steps.first { !$0.queue.isEmpty && $0.needs.isEmpty }
        case .messageSent(let command): return suspendedStep(of: command.taskID)
        case .stepDecided(let command): return suspendedStep(of: command.taskID)
        default: return nil
        }
    }
}
