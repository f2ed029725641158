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
        creation.settings.eventRetentionDays = 7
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

    @Test("retention follows an outage after a day of running, and a step after its period", arguments: [false, true])
    mutating func settling(whileDown: Bool) throws {
        let before = try cutoff()
        try jump(year, whileDown: whileDown)
        #expect(try cutoff() == before)
        try pass(12 * hour)
        try restart(after: 0)
        try pass(11 * hour)
        #expect(try cutoff() == before + UInt64(23 * hour) * 1_000_000)
        try pass(hour)
        if !whileDown {
            #expect(try cutoff() == before + UInt64(day) * 1_000_000)
            try pass(29 * day)
        }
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

    /// Writes data with a period of 30 days, and corrects the clock a minute later.
    private mutating func expectWholePeriod(through corrections: [Int64], whileDown: Bool) throws {
        let written = wall
        let expiry = cluster.state.clock.latest + UInt64(30 * day) * 1_000_000
        try pass(60)
        for size in corrections { try jump(size, whileDown: whileDown) }
        for _ in 0..<29 {
            try pass(day)
            #expect(try cutoff() <= written)
            #expect(cluster.state.clock.expiryCutoff(longestLifetime: .seconds(30 * day)) < expiry)
        }
        try pass(2 * day)
        #expect(try cutoff() == wall - UInt64(30 * day) * 1_000_000)
        #expect(cluster.state.clock.expiryCutoff(longestLifetime: .seconds(30 * day)) == wall)
    }

    @Test("a reset clock shortens no period, however late it is corrected", arguments: [hour, 3 * day], [false, true])
    mutating func resetClock(wrongFor: Int64, whileDown: Bool) throws {
        for error in [50 * day, 50 * year] {
            try jump(40 * day - error, whileDown: true)
            try pass(wrongFor)
            try expectWholePeriod(through: [error], whileDown: whileDown)
        }
    }

    @Test("a clock that was behind from the cluster's creation shortens no period", arguments: [false, true])
    mutating func createdBehind(whileDown: Bool) throws {
        try expectWholePeriod(through: [20 * year], whileDown: whileDown)
    }

    @Test("corrections beyond the limit of the list shorten no period")
    mutating func manyCorrections() throws {
        for _ in 0..<2 { try expectWholePeriod(through: Array(repeating: 5 * day, count: 20), whileDown: false) }
    }

    @Test("retention recovers from a clock that was ahead for days")
    mutating func settledWrongStep() throws {
        try jump(year)
        try pass(2 * day)
        try jump(-year)
        try pass(2 * day)
        try pass(30 * day)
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

    @Test("a lifetime starts at the right time, whether it is computed during a setback or after it")
    mutating func lifetimes() throws {
        let right = wall
        try jump(-year)
        let backdated = wall
        #expect(cluster.state.clock.lifetimeStart(of: backdated) == right)
        try jump(year)
        try pass(hour)
        #expect(cluster.state.clock.lifetimeStart(of: backdated) == right)
        for other in [backdated - 1, right + 1] { #expect(cluster.state.clock.lifetimeStart(of: other) == other) }
    }

    @Test("the ledger's cutoff passes no call, even before a jump is logged", arguments: [2 * year, -2 * year])
    mutating func ledger(error: Int64) throws {
        var oldestCall = wall
        for size in [error, -error] {
            let jumped = UInt64(Int64(wall) + size * 1_000_000)
            oldestCall = min(oldestCall, jumped)
            let unlogged = cluster.state.clock(atWall: jumped, clusterTime: cluster.state.now)
            try jump(size)
            for clock in [unlogged, cluster.state.clock] {
                let cutoff = try #require(clock.cutoff(days: 400))
                #expect(cutoff <= oldestCall)
            }
        }
    }

    @Test("a setback lowers the retention cutoffs in the same entry")
    mutating func loweredCutoffs() throws {
        _ = try cutoff()
        try jump(-year)
        #expect(cluster.state.tasksExpiredWall == wall - UInt64(30 * day) * 1_000_000)
        #expect(cluster.state.eventsExpiredWall == wall - UInt64(7 * day) * 1_000_000)
    }

    @Test("an outage counts although the clock was corrected during it", arguments: [3 * day, -year])
    mutating func correctionWhileDown(error: Int64) throws {
        try jump(error)
        try delay("long", hour + 10)
        try cluster.submitToWorkers("short") { $0.deadlineMilliseconds = 100_000 }
        try jump(hour - error, whileDown: true)
        #expect(cluster.state.clock.unsettledJump == 0)
        #expect(try cluster.status("short") == .failed && isWaiting("long"))
        try pass(11)
        #expect(try !isWaiting("long"))
    }

    @Test("an outage that a reset clock has hidden counts only for the durations that began before it")
    mutating func hiddenOutage() throws {
        try delay("before", 100)
        try jump(hour - year, whileDown: true)
        try delay("after", 100)
        try cluster.submitToWorkers("deadline") { $0.deadlineMilliseconds = 100_000 }
        try jump(year)
        #expect(cluster.state.clock.unsettledJump == 0)
        try pass(98)
        #expect(try !isWaiting("before") && isWaiting("after") && cluster.status("deadline") == .pending)
        try pass(4)
        #expect(try !isWaiting("after") && cluster.status("deadline") == .failed)
    }

    @Test("a small setback at an election does not turn a large step into an outage")
    mutating func stillAhead() throws {
        try delay("delay", 100)
        try jump(year)
        try jump(-hour, whileDown: true)
        #expect(try isWaiting("delay"))
    }

    private var oldestStepSeconds: UInt64? {
        cluster.state.oldestJobWall(tenant: "default", queue: "q").map { (wall - $0) / 1_000_000 }
    }

    @Test("the oldest step's age ignores jumps and includes outages", arguments: [year, -year])
    mutating func oldestStep(error: Int64) throws {
        try cluster.submitToWorkers("before")
        try pass(10)
        try jump(error)
        try cluster.submitToWorkers("during")
        try pass(10)
        #expect(oldestStepSeconds == 20)
        try jump(-error)
        #expect(try cluster.lease().taskID == "before")
        #expect(oldestStepSeconds == 10)
        try jump(60, whileDown: true)
        #expect(oldestStepSeconds == 70)
    }

    @Test("a step keeps its age when an outage turns out to be a wrong clock")
    mutating func oldestStepAfterFalseOutage() throws {
        try jump(year, whileDown: true)
        try cluster.submitToWorkers("a")
        try pass(10)
        try jump(-year)
        #expect(oldestStepSeconds == 10)
    }

    private func quotaRow(_ name: String) -> SpendingRecord? {
        cluster.state.spending(tenant: "default.quotas", principal: name)
    }

    @Test("a correction moves a later month's spending into the current month", arguments: [false, true])
    mutating func months(whileDown: Bool) throws {
        try cluster.spend(1, "202410/team", tenant: "default.quotas")
        try pass(day)
        try cluster.spend(2, "202410/team", tenant: "default.quotas")
        try jump(40 * day, whileDown: true)
        try cluster.spend(4, "202411/team", tenant: "default.quotas")
        #expect(quotaRow("202411/team")?.totalMicroUsd == 4)
        try jump(-40 * day, whileDown: whileDown)
        // This report was in flight.
        try cluster.spend(8, "202411/team", tenant: "default.quotas")
        #expect(quotaRow("202410/team")?.totalMicroUsd == 15)
        #expect(quotaRow("202410/team")?.microUSD(on: WallDay(containing: wall)) == 14)
        #expect(quotaRow("202411/team") == nil)
    }

    @Test("a month keeps its spending through a setback that settles")
    mutating func monthAfterSettledSetback() throws {
        try cluster.spend(1, "202410/team", tenant: "default.quotas")
        try jump(-year)
        try pass(2 * day)
        #expect(quotaRow("202410/team")?.totalMicroUsd == 1)
    }

    @Test("months begin on the right days")
    func calendar() {
        var start: UInt64 = 0
        for number in 1970...2400 {
            let isLeap = number.isMultiple(of: number.isMultiple(of: 100) ? 400 : 4)
            let lengths: [Int64] = [31, isLeap ? 29 : 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]
            for (month, length) in zip(1..., lengths) {
                let expected = number * 100 + month
                #expect(CalendarMonth(containing: start).number == expected)
                start += UInt64(length * day) * 1_000_000
                #expect(CalendarMonth(containing: start - 1).number == expected)
            }
        }
    }

    @Test("examples have the right times and durations", arguments: [70 * day, -year], [false, true])
    mutating func examples(error: Int64, whileDown: Bool) throws {
        var right = wall
        for (number, jumps) in [[error], [], [-error], [error, -error]].enumerated() {
            try cluster.submitToWorkers("t\(number)")
            let lease = try cluster.lease()
            for size in jumps { try jump(size, whileDown: whileDown) }
            try pass(10)
            try cluster.report(lease) { $0.finish = .completed }
            let example = try #require(cluster.state.examples(after: 0).last).record
            #expect(example.arrivedWall == right)
            right += 10_000_000
            #expect(example.recordedWall == right)
            #expect(example.durationMicroseconds == 10_000_000)
        }
    }
}
