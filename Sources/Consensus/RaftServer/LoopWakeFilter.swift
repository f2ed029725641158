/// Lets the Raft thread sleep through events that it would only record. They keep their order, and are handled with the
/// next urgent event or timer.
final class LoopWakeFilter: WakeFilter {
    typealias Element = LoopEvent

    /// What a batch that is being collected can take before it is full.
    struct Capacity {
        var proposals = 0
        var bytes = 0
    }

    private var capacity = Capacity()
    private var awaitsApply = true
    /// When the last proposal was posted during this sleep.
    private(set) var lastArrival: MonotonicTime?

    /// Called before each sleep.
    func reset(capacity: Capacity, awaitsApply: Bool) {
        self.capacity = capacity
        self.awaitsApply = awaitsApply
        lastArrival = nil
    }

    func isUrgent(_ event: LoopEvent) -> Bool {
        if case .applied = event { return awaitsApply }
        if case .proposals(let proposals) = event {
            return fillsBatch(proposals: proposals.count, bytes: proposals.reduce(0) { $0 + $1.count })
        }
        if case .frame(_, let kind, let bytes) = event, kind == .proposals,
            let count = ForwardedProposals.count(in: bytes)
        {
            return fillsBatch(proposals: count, bytes: bytes.count)
        }
        return true
    }

    private func fillsBatch(proposals: Int, bytes: Int) -> Bool {
        lastArrival = MonotonicTime.now
        capacity.proposals -= proposals
        capacity.bytes -= bytes
        return capacity.proposals <= 0 || capacity.bytes <= 0
    }
}
