import Foundation
import Testing

@testable import amas_drill

@Suite("Faults")
struct FaultTests {
    @Test(
        "a shape cuts the links that it names",
        arguments: [
            (Link.Shape.isolate, [12, 13, 21, 31]), (.inbound, [21, 31]), (.outbound, [12, 13]), (.partial, [12, 21]),
        ])
    func shapes(shape: Link.Shape, expected: [Int]) {
        let links = Link.links(shape, between: [Node(number: 1)], and: [Node(number: 2), Node(number: 3)])
        #expect(links.map { $0.from.number * 10 + $0.to.number }.sorted() == expected)
    }

    @Test("in a ring each node reaches a majority of its own", arguments: [5, 7])
    func ring(count: Int) {
        let nodes = Array(Node.possible.prefix(count))
        let cut = Link.outsideRing(of: nodes)
        let reached = nodes.map { from in nodes.filter { !cut.contains(Link(from: from, to: $0)) } }
        #expect(Set(reached).count == count && reached.allSatisfy { $0.count > count / 2 })
    }

    @Test("jitter reorders packets within its bounds")
    func delay() {
        var queue = PacketQueue(Impairment(delayMilliseconds: 75, jitterMilliseconds: 50), seed: 1)
        let (now, sent) = (ContinuousClock.now, Array<UInt8>(0..<100))
        for byte in sent { queue.add([byte], at: now) }
        #expect(queue.takeDue(at: now + .milliseconds(24)) == [])
        let arrived = Array(queue.takeDue(at: now + .milliseconds(125)).joined())
        #expect(arrived != sent && arrived.sorted() == sent)
    }

    @Test(
        "of 10,000 packets the given share is lost or doubled, up to the limit of the queue",
        arguments: [
            (Impairment(lossPercent: 20), 8_000), (Impairment(duplicatePercent: 20), 12_000),
            (Impairment(duplicatePercent: 100), Limits.delayedPackets),
        ])
    func shares(impairment: Impairment, expected: Int) {
        var queue = PacketQueue(impairment, seed: 1)
        for _ in 0..<10_000 { queue.add([], at: .now) }
        #expect(abs(queue.takeDue(at: .now).count - expected) < 150)
    }

    @Test("a tear blanks the last written sector, and a flip changes one bit")
    func damage() throws {
        let segment = Data(repeating: 6, count: 5_120) + Data(count: 2_048)
        #expect(try #require(LogDamage.tornTail.change(to: segment)) == (4_608, Data(count: 512)))
        #expect(try #require(LogDamage.flippedBit.change(to: segment)) == (4_096, Data([7])))
        #expect(LogDamage.tornTail.change(to: Data(count: 8_192)) == nil)
    }

    @Test("a rollback undoes everything in reverse, despite a cancellation and a failure")
    func rollback() async {
        let (rollback, undone) = (Rollback(), Recorder<Int>())
        for number in 1...3 {
            rollback.add {
                try Task.checkCancellation()
                undone.append(number)
                if number == 2 { throw DrillError.failed("stuck") }
            }
        }
        let cancelled = Task {
            withUnsafeCurrentTask { $0?.cancel() }
            try await rollback.run()
        }
        await #expect(throws: DrillError.failed("stuck")) { try await cancelled.value }
        #expect(undone.values == [3, 2, 1])
    }
}
