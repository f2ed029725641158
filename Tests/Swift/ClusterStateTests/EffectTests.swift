import ClusterState
import Raft
import SwiftProtobuf
import Testing

@Suite("What steps do outside the cluster")
struct EffectTests {
    /// A task whose one step runs, on the node that does not have the session.
    func running() throws -> Cluster {
        var cluster = try Cluster.withWaiting(nodes: 2)
        try cluster.submit("before")
        try cluster.submit("a") { $0.maxAttempts = 9 }
        try cluster.start("a", steps: [0])
        return cluster
    }

    /// Its node dies, and the other one begins the step again.
    func resume(_ cluster: inout Cluster) throws {
        let node = try #require(try cluster.node(of: "a"))
        try cluster.leave(node, cause: .shutdown)
        try cluster.join(node, boot: cluster.time, version: ClusterState.waitingSince)
        try cluster.start("a", steps: [0])
    }

    @Test("it is announced, then confirmed, and the next attempt is told what came of it")
    func confirmed() throws {
        var cluster = try running()
        #expect(try cluster.announce("a", .unsafe, 7).rejection == nil)
        #expect(try cluster.confirm("a", 7).rejection == nil)
        try resume(&cluster)
        try cluster.announce("a", .unsafe, 8)
        let effect = try #require(try cluster.task("a").record.effect("mail", ofStep: 0))
        #expect(effect.stateCode == .done && effect.outcome == "sent" && effect.announcement == 7)
    }

    @Test(
        "announced and never confirmed: what may be repeated is, and its marker is known",
        arguments: [
            EffectRepeatCode.idempotent, .verifiable,
        ])
    func repeated(code: EffectRepeatCode) throws {
        var cluster = try running()
        try cluster.announce("a", code, 7)
        try resume(&cluster)
        try cluster.announce("a", code, 8)
        let effect = try #require(try cluster.task("a").record.effect("mail", ofStep: 0))
        #expect(effect.stateCode == .intended && effect.isRepeated && effect.announcement == 8)
        #expect(try cluster.confirm("a", 7).rejection == .stale)
        #expect(try cluster.confirm("a", 8).rejection == nil)
    }

    @Test("what must not happen twice waits for a person, who may let it happen again")
    func uncertain() throws {
        var cluster = try running()
        try cluster.announce("a", .unsafe, 7)
        try resume(&cluster)
        #expect(try cluster.announce("a", .unsafe, 8).eventNames == ["approval_required"])
        let record = try cluster.task("a").record
        #expect(record.effect("mail", ofStep: 0)?.stateCode == .uncertain)
        #expect(record.approval(ofStep: 0)?.subject == "sends a letter")
        try cluster.retry("a", after: 0)
        try cluster.park("a")
        #expect(try cluster.status("a") == .waitingApproval)
        Invariants.check(cluster.state, "while a person thinks")
        try cluster.decide("a", true)
        #expect(try cluster.fireTimers().assigned == ["a"])
        try cluster.start("a", steps: [0])
        try cluster.announce("a", .unsafe, 9)
        #expect(try cluster.task("a").record.effect("mail", ofStep: 0)?.stateCode == .intended)
    }

    @Test("who announced it first may still say that it is done, also from a node that has lost the task")
    func late() throws {
        var cluster = try running()
        try cluster.announce("a", .unsafe, 7)
        try resume(&cluster)
        try cluster.announce("a", .unsafe, 8)
        #expect(try cluster.confirm("a", 7).rejection == nil)
        #expect(try cluster.task("a").record.effect("mail", ofStep: 0)?.stateCode == .done)
    }

    @Test("only a step that runs announces, under the task's own epoch, and only so much")
    func refused() throws {
        var cluster = try running()
        #expect(try cluster.announce("a", .unsafe, 7, epoch: 1).rejection?.isFenced == true)
        #expect(try cluster.announce("a", .unspecified, 7).rejection == .invalid(field: "repeat_code"))
        #expect(try cluster.announce("a", .unsafe, 7, key: "").rejection == .invalid(field: "key"))
        #expect(try cluster.announce("a", .unsafe, 7, step: 4).rejection == .unknownStep)
        for number in 0..<Limits.version1.effectsPerTask {
            #expect(try cluster.announce("a", .unsafe, 7, key: "\(number)").rejection == nil)
        }
        #expect(try cluster.announce("a", .unsafe, 7, key: "more").rejection == .invalid(field: "effects"))
        try cluster.complete("a")
        #expect(try cluster.announce("a", .unsafe, 7).rejection == .wrongState(.executing))
    }
}

extension Rejection {
    fileprivate var isFenced: Bool {
        if case .fenced = self { true } else { false }
    }
}

extension Cluster {
    @discardableResult
    fileprivate mutating func announce(
        _ id: String, _ code: EffectRepeatCode, _ announcement: UInt64, key: String = "mail", step: UInt32 = 0,
        epoch: UInt64? = nil
    ) throws -> Applied {
        let epoch = try epoch ?? task(id).record.epoch
        return try request(
            .effectIntended(
                .with {
                    $0.taskID = id
                    $0.epoch = epoch
                    $0.step = step
                    $0.key = key
                    $0.repeatCode = code
                    $0.announcement = announcement
                    $0.description_p = "sends a letter"
                }))
    }

    @discardableResult
    fileprivate mutating func confirm(_ id: String, _ announcement: UInt64) throws -> Applied {
        try request(
            .effectDone(
                .with {
                    $0.taskID = id
                    $0.key = "mail"
                    $0.announcement = announcement
                    $0.outcome = "sent"
                }))
    }
}
