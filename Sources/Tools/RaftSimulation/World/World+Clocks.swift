import Raft

// Each node has its own wall clock.
extension World {
    private static let hour: Int64 = 3_600_000_000
    private static let clockErrors: [Int64] = [hour / 60, 3 * hour, 48 * hour, 365 * 24 * hour]

    var hasClockFaults: Bool { options.faults.clockJump > 0 }

    func wallClock(of node: Node) -> UInt64 { UInt64(Int64(wallTime) + node.wallClockError) }

    /// Where the monotonic clock of a process starts: above any value of an earlier process, whatever its drift.
    func monotonicOrigin(at start: UInt64) -> UInt64 { 2 * start }

    func drawClockFault() {
        guard random.clock.chance(perMille: options.faults.clockJump) else { return }
        let anyNode = random.clock.pick(nodes)
        let victims = random.clock.pick([[anyNode], [newestLeader?.node ?? anyNode], nodes])
        let direction: Int64 = random.clock.pick([-1, 0, 1])
        setClocks(of: victims, error: direction * random.clock.pick(Self.clockErrors))
    }

    func correctClocks() {
        if hasClockFaults { setClocks(of: nodes, error: 0) }
    }

    /// The state follows the true time again, and a leader whose clock alone is wrong hands over.
    func checkClocksAfterCorrection() {
        guard hasClockFaults, violation == nil else { return }
        func fault() -> Violation? {
            guard let leader = newestLeader else { return Violation("ClockRecovery", "there is no leader") }
            return ClockSafety.violation(afterCorrection: leader.machine, in: self)
        }
        if !run(for: bound, until: { fault() == nil }), let fault = fault() { return fail(fault) }

        if let leader = newestLeader, voters.count >= 3, voters.allSatisfy({ $0.process != nil && !$0.isDamaged }) {
            setClocks(of: [leader.node], error: 48 * Self.hour)
            if !run(for: bound, until: { leader.raft.standing.role != .leader }) {
                fail(Violation("ClockHandover", "node \(leader.id) keeps leading with a wrong clock"))
            }
            correctClocks()
        }
        mustSettle("corrected clocks") { self.members.filter { !$0.isDamaged || $0.process != nil } }
    }

    private func setClocks(of victims: [Node], error: Int64) {
        marks.hit(.clockJumped)
        trace.note(now, "the wall clocks of \(victims.map(\.id)) are \(error / 1_000_000) s ahead")
        for node in victims { node.wallClockError = error }
    }
}
