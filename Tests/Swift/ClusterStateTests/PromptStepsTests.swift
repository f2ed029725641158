import ClusterState
import Raft
import SwiftProtobuf
import Testing

@Suite("Steps that begin with what lets them begin")
struct PromptStepsTests {
    @Test(
        "a task runs from its assignment, each step from the end of what it needed; before version 7 executors say so")
    func course() throws {
        for version in [ClusterState.promptStepsSince - 1, ClusterState.promptStepsSince] {
            let isPrompt = version == ClusterState.promptStepsSince
            var cluster = try Cluster(nodes: 1, version: version)
            let submitted = try cluster.submit("a") { $0.steps = TaskSpec.steps(2) }
            #expect(submitted.eventNames.contains("agent_started") == isPrompt)
            #expect(try cluster.status("a") == (isPrompt ? .executing : .assigned))
            #expect(cluster.state.readySteps(of: key("a")) == (isPrompt ? [] : [0]))
            let first = try cluster.complete("a", step: 0, result: "one")
            #expect(first.eventNames.contains("agent_started") == isPrompt)
            #expect(cluster.state.steps(of: key("a")).map(\.status) == [.completed, isPrompt ? .running : nil])
            let last = try cluster.complete("a", step: 1, result: "two", finish: .resultOfStep(1))
            #expect(last.eventNames == ["agent_completed", "task_completed"])
        }
    }

    @Test("a task that was queued begins when a slot is free")
    func queued() throws {
        var cluster = try Cluster(nodes: 1, slots: 1, version: ClusterState.promptStepsSince)
        try cluster.submit("a")
        try cluster.submit("b")
        #expect(try cluster.status("b") == .pending)
        try cluster.complete("a", result: "r", finish: .resultOfStep(0))
        #expect(try cluster.status("b") == .executing)
        #expect(cluster.state.steps(of: key("b")).map(\.status) == [.running])
    }

    @Test("a node that dies before it has said a word has died with the task: twice, and it is poison")
    func quickKiller() throws {
        var cluster = try Cluster(nodes: 3, version: ClusterState.promptStepsSince)
        try cluster.submit("a")
        try cluster.leave(try #require(try cluster.task("a").assignment).node.rawValue)
        #expect(try cluster.task("a").record.suspect)
        try cluster.leave(try #require(try cluster.task("a").assignment).node.rawValue)
        #expect(try cluster.task("a").record.failure.reasonCode == .poison)
    }

    @Test("a second death counts only if that node has reported the task's start", arguments: [false, true])
    func secondDeath(hasStarted: Bool) throws {
        var cluster = try Cluster(nodes: 3, version: ClusterState.confirmedRestartSince)
        try cluster.submit("a")
        let first = try #require(try cluster.task("a").assignment)
        try cluster.leave(first.node.rawValue, applied: first.epoch.rawValue)
        #expect(try cluster.status("a") == .assigned)
        if hasStarted { try cluster.start("a", steps: [0]) }
        try cluster.leave(try #require(try cluster.task("a").assignment).node.rawValue)
        #expect(try cluster.status("a") == (hasStarted ? .failed : .assigned))
        #expect(try cluster.task("a").record.nodeDeaths == (hasStarted ? 2 : 1))
    }

    @Test("a first death counts towards poison only if the node had applied the assignment", arguments: [false, true])
    func firstDeath(hasApplied: Bool) throws {
        var cluster = try Cluster(nodes: 4, version: ClusterState.confirmedRestartSince)
        try cluster.submit("a")
        let first = try #require(try cluster.task("a").assignment)
        try cluster.leave(first.node.rawValue, applied: first.epoch.rawValue - (hasApplied ? 0 : 1))
        for _ in 0..<(hasApplied ? 1 : 2) {
            #expect(try cluster.status("a") == .assigned)
            try cluster.start("a", steps: [0])
            try cluster.leave(try #require(try cluster.task("a").assignment).node.rawValue)
        }
        #expect(try cluster.task("a").record.failure.reasonCode == .poison)
    }

    @Test("a step that needs approval is asked for, not begun")
    func approval() throws {
        var cluster = try Cluster(nodes: 1, version: ClusterState.promptStepsSince)
        let submitted = try cluster.submit("a") {
            $0.steps = TaskSpec.steps(1)
            $0.steps[0].requiresApproval = true
        }
        #expect(submitted.eventNames.contains("approval_required"))
        #expect(cluster.state.steps(of: key("a")).map(\.status) == [nil])
    }

    @Test("what one entry may not begin its executor does")
    func bound() throws {
        var limits = Limits.version1
        limits.movesPerEntry = 2
        var cluster = try Cluster(nodes: 1, limits: limits, version: ClusterState.promptStepsSince)
        try cluster.submit("a") { spec in
            spec.steps = TaskSpec.steps(3)
            for step in spec.steps.indices { spec.steps[step].needs = [] }
        }
        #expect(try cluster.status("a") == .assigned)
        #expect(cluster.state.readySteps(of: key("a")) == [0, 1, 2])
        try cluster.start("a", steps: [0, 1, 2])
        #expect(cluster.state.steps(of: key("a")).map(\.status) == [.running, .running, .running])
    }

    @Test("what could not begin costs no attempt, and neither does the node that is lost besides")
    func sparedAttempt() throws {
        var cluster = try Cluster(nodes: 3, version: ClusterState.promptStepsSince)
        try cluster.submit("a") { spec in
            spec.maxAttempts = 1
            spec.steps = TaskSpec.steps(2)
            spec.steps[1].needs = []
        }
        let epoch = try cluster.task("a").record.epoch
        try cluster.propose(
            .stepCompleted(
                .with {
                    $0.taskID = "a"
                    $0.epoch = epoch
                    $0.step = 1
                    $0.outcomeCode = .retry
                    $0.sparesAttempt = true
                }))
        #expect(cluster.state.steps(of: key("a")).map(\.status) == [.running, .interrupted])
        try cluster.leave(try #require(try cluster.task("a").assignment).node.rawValue, cause: .silent)
        cluster.pass(milliseconds: 1)
        try cluster.fireAllTimers()
        #expect(try cluster.status("a") == .executing)
        try cluster.complete("a", step: 0, result: "one")
        #expect(cluster.state.steps(of: key("a")).map(\.status) == [.completed, .running])
    }

    @Test("deaths count against the step that ran, not against those after it")
    func forgivenDeaths() throws {
        var cluster = try Cluster(nodes: 4, version: ClusterState.promptStepsSince)
        try cluster.submit("a") { $0.steps = TaskSpec.steps(3) }
        for step in 0..<3 {
            try cluster.leave(try #require(try cluster.task("a").assignment).node.rawValue)
            #expect(try cluster.task("a").record.nodeDeaths == 1)
            try cluster.complete("a", step: UInt32(step), result: "r", finish: step == 2 ? .resultOfStep(2) : nil)
        }
        #expect(try cluster.status("a") == .completed)
    }

    @Test("what was assigned after the last entry that a dead node has seen did not die with it")
    func unseen() throws {
        var cluster = try Cluster(nodes: 2, version: ClusterState.promptStepsSince)
        try cluster.submit("seen") { $0.maxAttempts = 1 }
        let seen = try #require(try cluster.task("seen").assignment)
        try cluster.submit("other")
        try cluster.submit("unseen") { $0.maxAttempts = 1 }
        #expect(try cluster.task("unseen").assignment?.node == seen.node)
        try cluster.propose(
            .nodeLeft(
                .with {
                    $0.nodeID = seen.node.rawValue
                    $0.bootID = 1
                    $0.proposerTerm = cluster.term.rawValue
                    $0.lastSeenIndex = seen.epoch.rawValue
                }))
        #expect(try cluster.status("seen") == .failed)
        #expect(try cluster.status("unseen") == .executing)
    }

    @Test("a crash of all nodes counts once, although the task moves to a node that has not restarted yet")
    func crashOfAllNodes() throws {
        let version = ClusterState.restartIndexSince
        var cluster = try Cluster(nodes: 2, version: version)
        try cluster.submit("a")
        let first = try #require(try cluster.task("a").assignment).node.rawValue
        let second = 3 - first
        let beforeCrash = cluster.state.index

        try cluster.join(first, boot: 2, slots: 1, version: version, lastSeen: beforeCrash)
        #expect(try cluster.task("a").assignment?.node.rawValue == second)
        try cluster.join(second, boot: 2, version: version, lastSeen: beforeCrash)
        #expect(try cluster.status("a") == .executing)
        #expect(try cluster.task("a").record.nodeDeaths == 1)

        // A crash of the node that really runs it is the second one.
        try cluster.join(second, boot: 3, version: version, lastSeen: cluster.state.index)
        #expect(try cluster.status("a") == .failed)
    }
}
