import Testing

@testable import Providers

@Suite("A limit is divided among the nodes")
struct AllotmentTests {
    @Test("the shares are the limit, whatever is wanted", arguments: 0...12, 1...5)
    func sum(limit: Int, nodes: Int) {
        for pattern in 0..<(1 << (2 * nodes)) {
            let wanted = (0..<nodes).map { (pattern >> (2 * $0) & 3) * 3 }
            for turn in 0..<nodes {
                let shares = Allotment.shares(of: limit, wanted: wanted, turn: turn)
                #expect(shares.reduce(0, +) == limit && shares.allSatisfy { $0 >= 0 })
            }
        }
    }

    @Test("who wants little gets it, and the rest goes to who wants more")
    func fair() {
        #expect(Allotment.shares(of: 12, wanted: [1, 20, 20], turn: 0) == [1, 6, 5])
        #expect(Allotment.shares(of: 10, wanted: [0, 0, 0], turn: 0) == [4, 3, 3], "nobody wants any yet")
        #expect(Allotment.shares(of: 10, wanted: [0, 9, 0], turn: 0) == [1, 9, 0])
    }

    @Test("where there is less than one for each, they take turns")
    func turns() {
        let shares = (0..<3).map { Allotment.shares(of: 1, wanted: [1, 1, 1], turn: $0) }
        #expect(shares == [[1, 0, 0], [0, 1, 0], [0, 0, 1]])
        #expect(Allotment.shares(of: 1, wanted: [0, 1, 0], turn: 0) == [0, 1, 0], "but for those who want nothing")
    }
}
