import ClusterState
import Raft
import SwiftProtobuf
import Testing

@Suite("Costs that a later boot repeats")
struct BookingTests {
    private var cluster: Cluster
    private var boot: UInt64 = 1
    private var sequence: UInt64 = 100

    init() throws {
        cluster = try Cluster(nodes: 1, version: ClusterState.bookingsSince)
        try cluster.submit("a")
    }

    private mutating func propose(_ body: Command.OneOf_Body, number: UInt64, floor: UInt64) throws {
        var command = Command(body)
        command.booking.id.bootID = 1
        command.booking.id.number = number
        command.booking.floor.bootID = 1
        command.booking.floor.number = floor
        sequence += 1
        let session = Envelope.Session(node: NodeID(1), boot: BootID(boot))
        try cluster.apply(
            Envelope(command: command, session: session, sequence: sequence, floor: 1, tenant: "default").encoded())
    }

    /// The cost is also the booking's number.
    private mutating func report(_ cost: UInt64, floor: UInt64) throws {
        var report = UsageReported()
        report.taskID = "a"
        report.usage.costMicroUsd = cost
        try propose(.usageReported(report), number: cost, floor: floor)
    }

    private mutating func reboot() throws {
        boot += 1
        try cluster.restart()
        try cluster.join(1, boot: boot, version: ClusterState.bookingsSince)
    }

    @Test("each cost counts once, whether or not the earlier boot committed it")
    mutating func repeated() throws {
        try report(1, floor: 1)
        try report(4, floor: 2)
        for _ in 0..<2 {
            try reboot()
            for cost: UInt64 in [1, 2, 4, 8] { try report(cost, floor: 1) }
            #expect(try cluster.task("a").record.costMicroUsd == 15)
        }
        try report(16, floor: 16)
        #expect(cluster.state.node(NodeID(1))?.record.bookings.applied.count == 1)
    }

    @Test("a step's cost counts once, whether or not its result was accepted", arguments: [false, true])
    mutating func result(isFenced: Bool) throws {
        var completion = StepCompleted()
        completion.taskID = "a"
        completion.epoch = try cluster.task("a").record.epoch + (isFenced ? 1 : 0)
        completion.outcomeCode = .completed
        completion.usage.costMicroUsd = 7
        try propose(.stepCompleted(completion), number: 7, floor: 7)
        #expect(try cluster.task("a").record.costMicroUsd == (isFenced ? 0 : 7))
        try reboot()
        try report(7, floor: 7)
        #expect(try cluster.task("a").record.costMicroUsd == 7)
    }
}
