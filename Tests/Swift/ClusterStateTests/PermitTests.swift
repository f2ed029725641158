import ClusterState
import Raft
import SwiftProtobuf
import Testing

@Suite("How many tasks of a user, and of a type, run at once")
struct PermitTests {
    func cluster(perUser: UInt32 = 0, types: [String: UInt32] = [:], slots: UInt32 = 8) throws -> Cluster {
        var cluster = try Cluster(nodes: 1, slots: slots, version: ClusterState.waitingSince)
        #expect(try cluster.limit(perUser: perUser, types: types).rejection == nil)
        return cluster
    }

    @Test("a user has so many running; his next one goes on when one of them ends, and others are not held up")
    func perUser() throws {
        var cluster = try cluster(perUser: 2)
        for id in ["a1", "a2", "a3", "a4"] { try cluster.submit(id) }
        #expect(try cluster.submit("b1") { $0.createdBy = "bob" }.assigned == ["b1"])
        #expect(try cluster.pending(["a1", "a2", "a3", "a4"]) == ["a3", "a4"])
        try cluster.start("a1", steps: [0])
        #expect(try cluster.complete("a1", finish: .completed).assigned == ["a3"])
        #expect(try cluster.cancel("a4").eventNames == ["task_cancelled"], "who waits can be cancelled")
    }

    @Test("of a type so many run, whoever submitted them")
    func perType() throws {
        var cluster = try cluster(types: ["research": 1])
        for user in ["alice", "bob"] {
            try cluster.submit(user) {
                $0.createdBy = user
                $0.taskType = "research"
            }
        }
        #expect(try cluster.submit("other").assigned == ["other"])
        #expect(try cluster.pending(["alice", "bob"]) == ["bob"])
        try cluster.start("alice", steps: [0])
        #expect(try cluster.complete("alice", finish: .completed).assigned == ["bob"])
    }

    @Test("the most urgent of those that wait goes first")
    func urgent() throws {
        var cluster = try cluster(perUser: 1)
        for (id, priority) in [("a", 5), ("b", 5), ("urgent", 1)] as [(String, UInt32)] {
            try cluster.submit(id) { $0.priority = priority }
        }
        try cluster.start("a", steps: [0])
        #expect(try cluster.complete("a", finish: .completed).assigned == ["urgent"])
    }

    @Test("a task that waits for its next attempt or for a person lets another one run")
    func parked() throws {
        var cluster = try cluster(perUser: 1)
        for id in ["a", "b"] { try cluster.submit(id) }
        try cluster.start("a", steps: [0])
        try cluster.retry("a")
        #expect(try cluster.park("a").assigned == ["b"])
        cluster.pass(milliseconds: 1_000)
        #expect(try cluster.fireTimers().assigned == [])
        try cluster.start("b", steps: [0])
        #expect(try cluster.complete("b", finish: .completed).assigned == ["a"])
    }

    @Test("what loses its node keeps its permit")
    func released() throws {
        var cluster = try cluster(perUser: 1)
        for id in ["a", "b"] { try cluster.submit(id) }
        try cluster.start("a", steps: [0])
        try cluster.leave(1)
        #expect(try cluster.join(2, version: ClusterState.waitingSince).assigned == ["a"])
    }

    @Test("a limit that is raised, lowered or lifted leaves nobody waiting for ever", arguments: [0, 1, 3, 50])
    func changed(limit: UInt32) throws {
        var cluster = try cluster(perUser: 2, types: ["code_analysis": 1], slots: 40)
        for number in 0..<30 { try cluster.submit("t\(number)") }
        try cluster.limit(perUser: limit)
        var (ended, greatest) = (0, 0)
        while let running = cluster.state.assignments(of: NodeID(1), boot: BootID(1)).first {
            greatest = max(greatest, cluster.state.assignments(of: NodeID(1), boot: BootID(1)).count)
            try cluster.run(running.id)
            ended += 1
            Invariants.check(cluster.state, "after \(ended)")
        }
        #expect(ended == 30)
        if limit > 0 { #expect(greatest <= max(Int(limit), 1)) }
    }

    @Test("a crowd that must wait is moved aside in bounded steps")
    func crowd() throws {
        var limits = Limits.version1
        limits.movesPerEntry = 4
        var cluster = try Cluster(nodes: 1, slots: 1, limits: limits, version: ClusterState.waitingSince)
        for number in 0..<20 { try cluster.submit("a\(number)") }
        try cluster.submit("b") {
            $0.createdBy = "bob"; $0.priority = 9
        }
        try cluster.limit(perUser: 1)
        try cluster.join(2, slots: 2, version: ClusterState.waitingSince)
        #expect(try cluster.status("b") == .pending && cluster.state.nextTimer != nil, "the leader goes on")
        try cluster.fireAllTimers()
        #expect(try cluster.status("b") == .assigned)
    }

    @Test("limits that make no sense are refused, and all of them before version 6")
    func invalid() throws {
        var cluster = try cluster()
        let refusal = Rejection.invalid(field: "settings.type_limits")
        #expect(try cluster.limit(types: ["": 1]).rejection == refusal)
        #expect(try cluster.limit(types: ["a": 0]).rejection == refusal)
        let many = Dictionary(uniqueKeysWithValues: (0..<65).map { ("t\($0)", UInt32(1)) })
        #expect(try cluster.limit(types: many).rejection == refusal)
        var older = try Cluster(nodes: 1, version: ClusterState.waitingSince - 1)
        #expect(try older.limit(perUser: 1).rejection == .invalid(field: "machine_version"))
    }
}

extension Cluster {
    @discardableResult
    fileprivate mutating func limit(perUser: UInt32 = 0, types: [String: UInt32] = [:]) throws -> Applied {
        try propose(
            .settingsChanged(
                .with {
                    $0.settings.tasksPerUser = perUser
                    $0.settings.typeLimits = types.sorted { $0.key < $1.key }.map { type, tasks in
                        .with {
                            $0.taskType = type
                            $0.tasks = tasks
                        }
                    }
                }))
    }

    fileprivate func pending(_ ids: [String]) throws -> [String] {
        try ids.filter { try status($0) == .pending }
    }
}
