import Testing

@testable import RaftSimulation

@Suite("The simulator's clock checks")
struct ClockCheckTests {
    private static let year: Int64 = 365 * 86_400_000_000

    private func makeWorld() -> World {
        var options = SimulationOptions()
        options.safetyTime = 2_000_000
        options.faults.clockJump = 1
        return World(options)
    }

    @Test("a cutoff in the true future is a violation")
    func earlyDeletion() throws {
        let world = makeWorld()
        // A cluster that is created with wrong clocks sees no jump.
        for node in world.nodes { node.wallClockError = Self.year }
        world.play()
        let violation = try #require(world.violation)
        #expect("\(violation)".contains("NoEarlyDeletion"))
    }

    @Test("a leader that would stamp its own wrong clock is a violation")
    func ownClock() throws {
        let world = makeWorld()
        world.play()
        world.run(for: 2_000_000)
        let leader = try #require(world.newestLeader)
        leader.node.wallClockError = Self.year
        #expect(leader.majorityTime.violation(stamping: world.wallClock(of: leader.node), by: leader) != nil)
        _ = leader.readStamps()
        #expect(world.violation == nil)
    }
}
