import ClusterState
import FoundationEssentials
import Raft
import SwiftProtobuf
import Testing

@Suite("Steps that a person must approve")
struct ApprovalTests {
    /// A task of two steps, one after the other. The first has begun, or waits to be approved.
    func begun(approving step: Int, slots: UInt32 = 4) throws -> Cluster {
        var cluster = try Cluster.withWaiting(slots: slots)
        try cluster.submit("a") {
            $0.steps = TaskSpec.steps(2)
            $0.steps[step].requiresApproval = true
        }
        try cluster.start("a", steps: step == 0 ? [] : [0])
        return cluster
    }

    @Test("it is asked for when its turn has come, waits without a node, also over a snapshot, and runs once approved")
    func course() throws {
        var cluster = try begun(approving: 1, slots: 1)
        let asked = try cluster.complete("a", step: 0, result: "plan")
        #expect(asked.eventNames == ["agent_completed", "approval_required"])
        #expect(asked.events.last?.record.stepID == "s1" && cluster.state.readySteps(of: key("a")) == [])
        try cluster.park("a")
        #expect(try cluster.status("a") == .waitingApproval && cluster.state.freeSlots == 1)
        cluster.pass(milliseconds: 7 * 24 * 60 * 60 * 1_000)
        try cluster.restart()
        #expect(try cluster.decide("a", step: "s1", true).assigned == ["a"])
        #expect(cluster.state.readySteps(of: key("a")) == [1])
        let approval = try cluster.task("a").record.approval(ofStep: 1)
        #expect(approval?.code == .approved && approval?.decidedBy == "olga" && approval?.reason == "as agreed")
        try cluster.start("a", steps: [1])
        let end = try cluster.complete("a", step: 1, result: "done", finish: .resultOfStep(1))
        #expect(end.eventNames == ["agent_completed", "task_completed"])
    }

    @Test("nobody begins or completes it before")
    func notApproved() throws {
        var cluster = try Cluster.withWaiting()
        try cluster.submit("a") { $0.steps[0].requiresApproval = true }
        #expect(try cluster.start("a", steps: [0]).rejection == .notApproved)
        #expect(try cluster.status("a") == .assigned, "a refused command did none of its work")
        #expect(try cluster.start("a").eventNames == ["task_execution_started", "approval_required"])
        var beginning = StepStarted()
        beginning.taskID = "a"
        beginning.epoch = try cluster.task("a").record.epoch
        beginning.steps = [0]
        #expect(try cluster.request(.stepStarted(beginning)).rejection == .notApproved)
        #expect(try cluster.complete("a", result: "r").rejection == .notApproved)
        #expect(try cluster.retry("a").rejection == .notApproved)
    }

    @Test("what is rejected has failed, and the next run skips what needed it")
    func rejected() throws {
        var cluster = try begun(approving: 0)
        try cluster.park("a")
        let decision = try cluster.decide("a", false)
        #expect(decision.eventNames == ["agent_failed"] && decision.assigned == ["a"])
        let step = cluster.state.steps(of: key("a"))[0]
        #expect(step.status == .failed && step.record?.failure.reason == .rejected)
        #expect(step.record?.failure.message == "as agreed" && step.record?.failure.subject == "olga")
        #expect(try cluster.start("a", steps: [0]).rejection == .stepAlreadyCompleted)
        let end = try cluster.complete("a", step: 1, outcome: .skipped, finish: .failed)
        #expect(end.eventNames.last == "task_failed")
    }

    @Test("who has approved a step is told in an event, once every node knows of such events")
    func told() throws {
        for version in [ClusterState.waitingSince, ClusterState.supportedMachineVersion] {
            var cluster = try Cluster(nodes: 1, slots: 4, version: version)
            try cluster.submit("a") { $0.steps[0].requiresApproval = true }
            try cluster.start("a")
            let decision = try cluster.decide("a", true)
            let events = decision.events.filter { $0.kind == .approvalGiven }
            #expect(decision.rejection == nil)
            #expect(events.map(\.record.decidedBy) == (version < 7 ? [] : ["olga"]))
            #expect(events.allSatisfy { $0.record.stepID == "s0" && $0.record.summary == "as agreed" })
        }
    }

    @Test("a decision comes while other steps run, and takes the task from nobody")
    func besides() throws {
        var cluster = try Cluster.withWaiting()
        try cluster.submit("a") {
            $0.steps = TaskSpec.steps(2)
            $0.steps[1].needs = []
            $0.steps[1].requiresApproval = true
        }
        #expect(try cluster.start("a", steps: [0]).eventNames.contains("approval_required"))
        let before = try cluster.task("a").assignment
        let decision = try cluster.decide("a", step: "s1", true)
        #expect(decision.changedTasks == [key("a")] && decision.assignments.isEmpty)
        #expect(try cluster.task("a").assignment == before && cluster.state.readySteps(of: key("a")) == [1])
    }

    @Test("a decision that the executor has not seen when it parks the task brings it back", arguments: [true, false])
    func unseen(isApproved: Bool) throws {
        var cluster = try begun(approving: 0)
        try cluster.decide("a", isApproved)
        #expect(try cluster.park("a").assigned == ["a"])
    }

    @Test("it is decided once, by somebody, when it is asked for")
    func once() throws {
        var cluster = try begun(approving: 1)
        #expect(try cluster.decide("a", step: "s1", true).rejection == .wrongState(.executing))
        try cluster.complete("a", step: 0)
        #expect(try cluster.decide("a", step: "s7", true).rejection == .unknownStep)
        #expect(try cluster.decide("nobody", true).rejection == .unknownTask)
        #expect(try cluster.decide("a", step: "s1", true, by: "").rejection == .invalid(field: "decided_by"))
        let request = IdempotencyKey.with {
            $0.principal = "olga"
            $0.route = "POST /api/v1/approvals"
            $0.key = "k"
            $0.bodyDigest = Data(repeating: 1, count: 32)
        }
        let first = try cluster.decide("a", step: "s1", true, request)
        let revision = try cluster.task("a").revision
        #expect(first.outcome == .task(key("a"), revision))
        #expect(try cluster.decide("a", step: "s1", false).rejection == .wrongState(.executing))
        #expect(try cluster.decide("a", step: "s1", true, request).outcome == .replayed(key("a"), revision))
    }

    @Test("an approval holds for every attempt of a run; another run asks again")
    func lasting() throws {
        var cluster = try begun(approving: 0)
        try cluster.decide("a", true)
        try cluster.start("a", steps: [0])
        try cluster.retry("a")
        try cluster.park("a")
        cluster.pass(milliseconds: 1_000)
        try cluster.fireTimers()
        #expect(try cluster.start("a", steps: [0]).eventNames == ["task_execution_started", "agent_started"])
        try cluster.finish("a", .failed)
        try cluster.execute("a")
        #expect(try cluster.start("a").eventNames == ["task_execution_started", "approval_required"])
    }

    @Test("nobody is asked about a step that is skipped, or whose task has ended")
    func nobodyIsAsked() throws {
        var skipping = try begun(approving: 0)
        try skipping.complete("a", step: 0, outcome: .skipped)
        #expect(try skipping.decide("a", true).rejection == .wrongState(.executing))
        var ending = try begun(approving: 1)
        let end = try ending.complete("a", step: 0, finish: .completed)
        #expect(end.eventNames == ["agent_completed", "task_completed"])
    }
}
