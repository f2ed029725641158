import Raft
import Testing

@testable import RaftServer

@Suite("Events that wake the Raft thread")
struct LoopWakeFilterTests {
    @Test("a proposal is urgent unless a batch is being collected and stays incomplete")
    func proposals() {
        let filter = LoopWakeFilter()
        let proposal: [UInt8] = [1, 2, 3]
        let own = LoopEvent.proposals([proposal])
        let forwarded = LoopEvent.frame(from: NodeID(2), .proposals, ForwardedProposals.encode([proposal, proposal]))
        #expect(filter.isUrgent(own))

        filter.reset(capacity: .init(proposals: 4, bytes: 1000), awaitsApply: false)
        let byCount = [own, forwarded, own].map(filter.isUrgent)
        #expect(byCount == [false, false, true])

        filter.reset(capacity: .init(proposals: 4, bytes: 6), awaitsApply: false)
        let byBytes = [own, own].map(filter.isUrgent)
        #expect(byBytes == [false, true])
    }

    @Test("apply progress is urgent only if awaited, and a Raft message always", arguments: [true, false])
    func others(awaitsApply: Bool) {
        let filter = LoopWakeFilter()
        filter.reset(capacity: .init(proposals: 4, bytes: 1000), awaitsApply: awaitsApply)
        let events: [LoopEvent] = [.applied(LogIndex(1)), .frame(from: NodeID(2), .raft, [1, 0, 0, 0])]
        let urgency = events.map(filter.isUrgent)
        #expect(urgency == [awaitsApply, true])
    }
}
