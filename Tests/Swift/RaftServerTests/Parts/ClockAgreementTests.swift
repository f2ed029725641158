import Clocks
import Raft
import Testing

@Suite("Clock agreement")
struct ClockAgreementTests {
    private static let epoch: Int64 = 1_800_000_000

    private static func time(_ second: Int64, error: Int64 = 0) -> LocalTime {
        LocalTime(monotonic: UInt64(second) * 1_000_000, wall: UInt64(epoch + second + error) * 1_000_000)
    }

    /// Node 1 after one round of probes. A voter without an error does not respond.
    private func measure(_ errors: [Int64?], roundTrip: Int64 = 0) throws -> ClockAgreement {
        let own = errors[0] ?? 0
        let voters = errors.indices.map { NodeID(UInt64($0 + 1)) }
        var agreement = ClockAgreement(node: voters[0], loggedWall: Self.time(0).wall, at: Self.time(0, error: own))
        let sent = agreement.tick(Membership(voters: voters), at: Self.time(0, error: own))
        let request = try #require(sent)
        for case (let voter, let error?) in zip(voters, errors).dropFirst() {
            var peer = ClockAgreement(node: voter, loggedWall: 0, at: Self.time(0, error: error))
            let bytes = peer.receive(request, from: voters[0], at: Self.time(0, error: error))?.encoded() ?? []
            let response = try #require(ClockProbe(decoding: bytes))
            _ = agreement.receive(response, from: voter, at: Self.time(roundTrip, error: own))
        }
        return agreement
    }

    @Test("a node uses the majority's time, and without a majority the clock that has moved least")
    func decision() throws {
        let cases: [(errors: [Int64?], used: Int64, handsOver: Bool)] = [
            ([2, 0, 0], 2, false),
            ([3, 0, 0], 0, true),
            ([-900, 0, 0], 0, true),
            ([0, 900, 0], 0, false),
            ([900, 900, 900], 900, false),
            ([900, 900, 0, 0, 0], 0, true),
            ([900, 0, nil], 0, false),
            ([0, -900, nil], 0, false),
            ([900, nil, nil], 900, false),
            ([900], 900, false),
        ]
        for (errors, used, handsOver) in cases {
            var agreement = try measure(errors)
            let wall = agreement.read(at: Self.time(1, error: errors[0] ?? 0))
            #expect(wall == Self.time(1, error: used).wall, "\(errors)")
            #expect(!agreement.shouldHandOver(at: Self.time(1)))
            #expect(agreement.shouldHandOver(at: Self.time(3)) == handsOver, "\(errors)")
        }
    }

    @Test("not even the first reading after a jump has the wrong time")
    func jump() throws {
        var agreement = try measure([0, 0, 0])
        let wall = agreement.read(at: Self.time(1, error: 900))
        #expect(wall == Self.time(1).wall && agreement.skew(of: NodeID(1)) == 900_000_000)
        _ = agreement.read(at: Self.time(2))
        #expect(!agreement.isSkewed(NodeID(1)) && !agreement.shouldHandOver(at: Self.time(9)))
    }

    @Test("a slow response is not taken for skew", arguments: [2, 30] as [Int64])
    func slowResponse(roundTrip: Int64) throws {
        let agreement = try measure([1, 0, 0], roundTrip: roundTrip)
        #expect(!agreement.isSkewed(NodeID(1)) && !agreement.isSkewed(NodeID(2)))
    }
}
