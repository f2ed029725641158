import Raft
import SwiftProtobuf
import TestSupport
import Testing

@testable import ClusterState

@Suite("Reservations and spending beyond the end of a lease or a node")
struct LastingReservationTests {
    private var cluster: Cluster
    private let token: UInt64
    private let secondNode = Envelope.Session(node: NodeID(2), boot: BootID(1))

    /// The first turn has a call through node 2, with an estimate of 20 and a worst case of 60 of the token's 100.
    init() throws {
        cluster = try Cluster.withConversations(version: ClusterState.lastingReservationsSince)
        token = try cluster.createToken()
        for id in ["first", "second"] { try cluster.sendTurn(id) { [token] in $0.turn.token = token } }
        var command = BudgetReserved()
        command.holder = try cluster.leaseTurn()
        command.id = 1
        command.microUsd = 20
        command.worstCaseMicroUsd = 60
        command.timeoutMilliseconds = 60_000
        try #require(try cluster.request(.budgetReserved(command), session: secondNode).outcome == .done(count: 1))
    }

    private var spent: UInt64? { cluster.state.conversationToken(token)?.spentMicroUsd }
    private func unreserved(_ id: String) -> UInt64? { cluster.state.remainingBudget(of: key(id))?.unreserved }

    private mutating func pass(seconds: UInt64) throws {
        cluster.pass(milliseconds: seconds * 1_000)
        try cluster.fireAllTimers()
        Invariants.check(cluster.state, "after \(seconds) s")
    }

    @Test("a stopped turn's call holds the token's budget until it is booked")
    mutating func stop() throws {
        try cluster.cancel("first")
        try pass(seconds: 50)
        #expect(unreserved("second") == 40)
        try cluster.request(.spending(45, on: "first"))
        #expect(unreserved("second") == 55 && spent == 45)
        #expect(cluster.state.tables.reservations.count == 0)
    }

    @Test("an extension needs no lease, and reserves nothing after the booking")
    mutating func extensions() throws {
        try cluster.cancel("first")
        var command = BudgetReserved()
        command.id = 1
        command.timeoutMilliseconds = 120_000
        try cluster.request(.budgetReserved(command))
        try pass(seconds: 100)
        #expect(unreserved("second") == 40 && spent == 0)
        try cluster.request(.spending(5, on: "first"))
        command.holder = try cluster.leaseTurn()
        try cluster.request(.budgetReserved(command))
        #expect(cluster.state.tables.reservations.count == 0)
    }

    @Test("a dead node's call counts at its estimate and delays no other call, and a late booking replaces that")
    mutating func deadNode() throws {
        try cluster.leave(2)
        let remaining = try #require(cluster.state.remainingBudget(of: key("second")))
        #expect(remaining.left == 80 && remaining.unreserved == 80)
        #expect(cluster.state.reserved(of: .task(key("first"))) == 0)
        try pass(seconds: 61)
        #expect(unreserved("second") == 80 && spent == 20)
        try cluster.request(.spending(33, on: "first"))
        #expect(spent == 33)
    }

    @Test("the estimate that an abandoned call has booked is neither reserved nor charged again")
    mutating func abandonedCall() throws {
        var command = UsageReported()
        command.taskID = "first"
        command.continuingReservation = 1
        command.usage.costMicroUsd = 15
        try cluster.request(.usageReported(command))
        #expect(unreserved("second") == 40)
        try pass(seconds: 61)
        #expect(spent == 20)
    }

    @Test("a call whose task is deleted is still booked on the token")
    mutating func deletedTask() throws {
        try cluster.cancel("first")
        try cluster.request(.tasksErased(.with { $0.taskIds = ["first"] }))
        try #require(cluster.state.task(key("first")) == nil)
        try cluster.request(.spending(45, on: "first"))
        #expect(unreserved("second") == 55 && spent == 45)
    }

    // MARK: Keys and teams

    private var spentByKey: UInt64 { cluster.state.spending(tenant: "default", principal: "key")?.totalMicroUsd ?? 0 }

    private mutating func report(
        _ id: (boot: UInt64, number: UInt64), spent: UInt64, running: UInt64, ofBoot: UInt64 = 1,
        sentBy boot: UInt64 = 1
    ) throws {
        var command = SpendingReported()
        command.id.bootID = id.boot
        command.id.number = id.number
        var spending = Spending()
        spending.principal = "key"
        spending.microUsd = spent
        command.spending = [spending]
        var calls = RunningSpending()
        calls.account = "key"
        calls.principal = "key"
        calls.bootID = ofBoot
        calls.microUsd = running
        calls.timeoutMilliseconds = 30_000
        command.running = [calls]
        try cluster.request(.spendingReported(command), session: Envelope.Session(node: NodeID(2), boot: BootID(boot)))
    }

    private mutating func restartSecondNode() throws {
        try cluster.join(2, boot: 2, version: ClusterState.lastingReservationsSince)
    }

    @Test("a report counts once, whichever boot sends it")
    mutating func repeatedReport() throws {
        try report((1, 1), spent: 10, running: 0)
        try restartSecondNode()
        try report((1, 1), spent: 10, running: 0, sentBy: 2)
        try report((1, 2), spent: 5, running: 0, sentBy: 2)
        #expect(spentByKey == 15)
    }

    @Test("running calls are charged only after their node's death and their timeout, and its report replaces that")
    mutating func runningCalls() throws {
        try report((1, 1), spent: 10, running: 7)
        try pass(seconds: 31)
        #expect(spentByKey == 10)
        try cluster.leave(2)
        try pass(seconds: 11)
        #expect(spentByKey == 17)
        try restartSecondNode()
        try report((2, 1), spent: 4, running: 0, sentBy: 2)
        #expect(spentByKey == 14 && cluster.state.tables.runningSpending.count == 0)
    }

    @Test("the running calls of a boot whose disk is lost are charged")
    mutating func lostDisk() throws {
        try report((1, 1), spent: 0, running: 7)
        try restartSecondNode()
        try report((2, 1), spent: 4, running: 0, ofBoot: 2, sentBy: 2)
        #expect(spentByKey == 11)
    }
}
