import ClusterState
import Raft
import SwiftProtobuf
import Testing

private let hour: Int64 = 3_600
private let day = 24 * hour
private let year = 365 * day

@Suite("Jumps of wall time")
struct ClockJumpTests {
    private var cluster = Cluster()

    init() throws {
        cluster.time = UInt64(20_000 * day + 12 * hour) * 1_000_000
        var creation = ClusterCreated()
        creation.clusterID = "clocks"
        creation.generation = 1
        creation.machineVersion = ClusterState.clockJumpsSince
        creation.settings.taskRetentionDays = 30
        try cluster.propose(.clusterCreated(creation))
        try cluster.join(1, version: ClusterState.clockJumpsSince)
    }

    private var wall: UInt64 { cluster.state.wallTimeMicroseconds }

    private mutating func restart(after seconds: Int64) throws {
        try cluster.restart()
        cluster.term = Term(cluster.term.rawValue + 1)
        cluster.wallOffset += seconds * 1_000_000
    }

    private mutating func jump(_ seconds: Int64, whileDown: Bool = false) throws {
        if whileDown { try restart(after: seconds) } else { cluster.wallOffset += seconds * 1_000_000 }
        try cluster.fireTimers()
    }

    /// Slews cluster time as a leader does.
    private mutating func pass(_ seconds: Int64) throws {
        let slew = min(abs(cluster.wallOffset), seconds * 10_000) * cluster.wallOffset.signum()
        cluster.time += UInt64(seconds * 1_000_000 + slew)
        cluster.wallOffset -= slew
        try cluster.fireTimers()
    }

    private mutating func cutoff() throws -> UInt64 {
        try cluster.request(.retentionAdvanced(RetentionAdvanced()))
        return cluster.state.tasksExpiredWall
    }

    private mutating func delay(_ id: String, _ seconds: Int64) throws {
        try cluster.submitToWorkers(id)
        let lease = try cluster.lease()
        try cluster.request(.waiting("delay", by: lease, milliseconds: UInt64(seconds) * 1_000))
        try cluster.request(.suspending(lease, for: ["delay"]))
    }

    private func isWaiting(_ id: String) throws -> Bool { try cluster.task(id).record.isSuspended }

    @Test("retention follows a jump only after a day of running, also across a restart", arguments: [false, true])
    mutating func settling(whileDown: Bool) throws {
        let before = try cutoff()
        try jump(year, whileDown: whileDown)
        #expect(try cutoff() == before)
        try pass(12 * hour)
        try restart(after: 0)
        try pass(11 * hour)
        #expect(try cutoff() == before + UInt64(23 * hour) * 1_000_000)
        try pass(hour)
        #expect(try cutoff() == wall - UInt64(30 * day) * 1_000_000)
    }

    @Test("jumps beyond the limit of the list are held back too")
    mutating func manyJumps() throws {
        let before = try cutoff()
        for number in 0..<50 { try jump(day, whileDown: number.isMultiple(of: 2)) }
        #expect(try cutoff() == before)
    }

    @Test("what was written while the clock was behind is kept for its whole period", arguments: [false, true])
    mutating func backdated(whileDown: Bool) throws {
        try jump(-year, whileDown: whileDown)
        let written = wall
        try pass(60)
        try jump(year, whileDown: whileDown)
        try pass(29 * day)
        #expect(try cutoff() <= written)
        try pass(2 * day)
        #expect(try cutoff() == wall - UInt64(30 * day) * 1_000_000)
    }

    @Test("a day's spending includes what was spent under a wrong date", arguments: [2 * day, -year], [false, true])
    mutating func spending(error: Int64, whileDown: Bool) throws {
        try cluster.spend(1)
        try jump(error, whileDown: whileDown)
        try cluster.spend(2)
        try jump(-error)
        #expect(cluster.state.spending(tenant: "default", on: WallDay(containing: wall)) == 3)
        try pass(day)
        try cluster.spend(4)
        #expect(cluster.state.spending(tenant: "default", on: WallDay(containing: wall)) == 4)
    }

    @Test("delays and deadlines keep their length through a jump and its correction", arguments: [year, -year])
    mutating func durations(error: Int64) throws {
        try delay("before", 100)
        try jump(error)
        try delay("during", 100)
        try cluster.submitToWorkers("deadline") { $0.deadlineMilliseconds = 100_000 }
        try pass(10)
        try jump(-error)
        try pass(89)
        #expect(try isWaiting("before") && isWaiting("during") && cluster.status("deadline") == .pending)
        try pass(2)
        #expect(try !isWaiting("before") && !isWaiting("during") && cluster.status("deadline") == .failed)
    }

    @Test("an outage that was only a wrong clock neither shortens nor extends a delay")
    mutating func falseOutage() throws {
        try delay("before", 4 * hour)
        try jump(3 * hour, whileDown: true)
        try delay("during", 100)
        try jump(-3 * hour)
        try pass(99)
        #expect(try isWaiting("during"))
        try pass(3)
        #expect(try !isWaiting("during"))
        try pass(4 * hour - 103)
        #expect(try isWaiting("before"))
        try pass(2)
        #expect(try !isWaiting("before"))
    }

    @Test("no task starts whose deadline passed during an outage, however many there are")
    mutating func outage() throws {
        try delay("delay", 20)
        let ids = (0...Limits.version1.timersPerEntry).map { "t\($0)" }
        for id in ids { try cluster.submitToWorkers(id) { $0.deadlineMilliseconds = 20_000 } }
        try restart(after: 30)
        for _ in 0..<2 { #expect(try cluster.claim() == nil) }
        try cluster.fireAllTimers()
        for id in ids { #expect(try cluster.status(id) == .failed) }
        #expect(try !isWaiting("delay"))
    }

    @Test("a message that was sent while the clock was ahead reaches a wait with a timeout")
    mutating func message() throws {
        try cluster.submitToWorkers("a")
        try jump(year)
        try cluster.request(.sending("1", on: "chat", to: "a"))
        try jump(-year)
        let lease = try cluster.lease()
        try cluster.request(.waiting("x", by: lease, topics: ["chat"], milliseconds: 1_000))
        #expect(try cluster.checkpoint("x", of: "a") == "1")
    }

    private mutating func enqueue(_ id: String, in queue: String, due: UInt64) throws {
        var change = DocumentChange()
        change.collection = "c"
        change.id = id
        change.record.queue = queue
        change.record.dueWall = due
        try cluster.request(.documentsChanged(.with { $0.changes = [change] }))
    }

    @Test("a backoff moves back with the clock and keeps its place, and a named time stays")
    mutating func documents() throws {
        try jump(year)
        let ahead = wall
        try enqueue("backoff", in: "q", due: ahead + 1)
        try enqueue("named", in: DocumentName.start, due: ahead + 1)
        try jump(-year)
        let now = wall
        try enqueue("in flight", in: "q", due: ahead + 2)
        try enqueue("after", in: "q", due: now + 3)
        let dues: [UInt64] = cluster.state.documents("default", in: "q").map(\.record.dueWall)
        let expected: [UInt64] = [now + 1, now + 2, now + 3]
        #expect(dues == expected)
        #expect(cluster.state.document("default", "c", "named")?.record.dueWall == ahead + 1)
    }
}
