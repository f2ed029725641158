import Raft
import RaftServer
import Testing

@testable import Orchestration

@Suite("Members that keep a node out")
struct RefusalsTests {
    private let told = [NodeID(1), NodeID(2), NodeID(3)]

    private func refuse(_ refusals: Refusals, by node: UInt64, _ reason: HandshakeRefusal.Reason = .otherIncarnation) {
        let refusal = HandshakeRefusal(reason: reason, detail: "")
        refusals.linkChanged(NodeID(node), .down(.handshake(.refusedByPeer(refusal))))
    }

    @Test("one alone, which may be behind, does not end a node that knows no members yet; two of three do")
    func newFolder() {
        let refusals = Refusals()
        #expect(!refusals.exclude(from: .empty, told: told))
        refuse(refusals, by: 2)
        #expect(!refusals.exclude(from: .empty, told: told), "the other one may have accepted the new folder already")
        refuse(refusals, by: 3)
        #expect(refusals.exclude(from: .empty, told: told))
    }

    @Test("members that a node was not told of count once they refuse it")
    func strangers() {
        let refusals = Refusals()
        refuse(refusals, by: 2)
        refuse(refusals, by: 4)
        #expect(refusals.exclude(from: .empty, told: told), "the third may be gone for good")
    }

    @Test("a node with an older copy of its data directory says so, and is not ended")
    func olderCopy() {
        let refusals = Refusals()
        #expect(refusals.reasonForSilence(of: NodeID(1)) == nil)
        refuse(refusals, by: 2, .olderBoot)
        refuse(refusals, by: 3, .olderBoot)
        #expect(refusals.reasonForSilence(of: NodeID(1))?.contains("this data directory is an older copy") == true)
        #expect(!refusals.exclude(from: .empty, told: told))
    }

    @Test("one is enough where it speaks for a later generation")
    func laterGeneration() {
        let refusals = Refusals()
        refuse(refusals, by: 2, .formerGeneration)
        #expect(refusals.exclude(from: .empty, told: told))
    }
}
