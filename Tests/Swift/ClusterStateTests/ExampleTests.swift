import ClusterState
import Foundation
import Raft
import SwiftProtobuf
import Testing

@Suite("Examples, feedback and model checkpoints")
struct ExampleTests {
    private func cluster(keeping examples: Int = 100, version: UInt32 = ClusterState.learningSince) throws -> Cluster {
        var limits = Limits()
        limits.examples = examples
        return try Cluster(nodes: 1, limits: limits, version: version)
    }

    private func feedback(on id: String, _ score: UInt32) -> Command.OneOf_Body {
        .feedbackGiven(.with { ($0.taskID, $0.feedback.scorePpm, $0.agents) = (id, score, ["code_analysis"]) })
    }

    private func checkpoint(_ generation: UInt32, _ through: UInt64) -> Command.OneOf_Body {
        .modelCheckpoint(.with { ($0.generation, $0.through, $0.models) = (generation, through, Data([1])) })
    }

    @Test("each finished step is one example; repeated reports, retries and cancellations are none")
    func once() throws {
        var cluster = try cluster()
        try cluster.submit("t") { ($0.steps, $0.conditions.inputBytes) = (TaskSpec.steps(2), 77) }
        cluster.pass(milliseconds: 5)
        try cluster.complete("t")
        #expect(try cluster.complete("t").rejection == .stepAlreadyCompleted)
        try cluster.complete("t", step: 1, outcome: .failed, finish: .completed)
        try cluster.submit("retried")
        try cluster.retry("retried")
        try cluster.cancel("retried")
        try cluster.submit("late") { $0.deadlineMilliseconds = 1_000 }
        cluster.pass(milliseconds: 2_000)
        try cluster.fireAllTimers()
        try cluster.restart()
        let examples = cluster.state.examples(after: 0)
        #expect(
            examples.map(\.number) == [1, 2, 3] && examples.map(\.record.kindCode) == [.completed, .failed, .timedOut])
        #expect(examples[0].record.conditions.inputBytes == 77 && examples[0].record.durationMicroseconds >= 5_000)
        #expect(examples[1].record.step == 1 && examples[1].record.planSteps == 2)
    }

    @Test("feedback names the score that it replaces, and stays as long as its task or its example")
    func feedbackLifetime() throws {
        var cluster = try cluster(keeping: 2)
        try cluster.submit("t")
        #expect(try cluster.request(feedback(on: "t", 1)).rejection == .wrongState(.executing))
        try cluster.complete("t", finish: .completed)
        #expect(try cluster.request(feedback(on: "t", 1_000_001)).rejection == .invalid(field: "score"))
        for score: UInt32 in [1, 2] { try cluster.request(feedback(on: "t", score)) }
        #expect(cluster.state.examples(after: 0).map(\.record.previousPpm) == [0, 1])
        for id in ["gone1", "gone2", "gone3"] { try cluster.request(feedback(on: id, 5)) }
        #expect(["t", "gone1", "gone2"].map { cluster.state.feedback(on: key($0))?.scorePpm } == [2, nil, 5])
        try cluster.persistAll()
        cluster.pass(milliseconds: 11 * 60 * 1_000)
        try cluster.fireAllTimers()
        #expect(cluster.state.task(key("t")) == nil && cluster.state.feedback(on: key("t")) == nil)
    }

    @Test("a named score teaches no agent, and leaves the state with its example")
    func namedScores() throws {
        var cluster = try cluster(keeping: 2, version: ClusterState.trendsSince)
        for name in ["a", "b", "c"] {
            var command = FeedbackGiven()
            command.taskID = "t"
            command.agents = ["code_analysis"]
            command.feedback.name = name
            try cluster.request(.feedbackGiven(command))
        }
        // A restarted cluster has the default limits.
        var restarted = cluster
        try restarted.restart()
        #expect(restarted.state.namedScores(on: key("t")).map(\.name) == ["b", "c"])
        #expect(cluster.state.examples(after: 0).map(\.record.agent) == ["", ""])
        #expect(cluster.state.feedback(on: key("t")) == nil)
        try cluster.request(feedback(on: "t", 5))
        #expect(cluster.state.namedScores(on: key("t")).map(\.name) == ["c"])
        for id in ["u", "v"] { try cluster.request(feedback(on: id, 5)) }
        #expect(cluster.state.namedScores(on: key("t")).isEmpty && cluster.state.feedback(on: key("t")) == nil)
    }

    @Test("a new prompt and a removal are recorded; a new name is not")
    func agentChanges() throws {
        var cluster = try cluster()
        func revision() throws -> UInt64 {
            try #require(cluster.state.agent(tenant: "default", id: "a")).record.revision
        }
        try cluster.define("a")
        try cluster.define("a", observing: try revision()) { $0.name = "Renamed" }
        try cluster.define("a", observing: try revision()) { $0.prompt = "Look twice." }
        try cluster.remove("a")
        #expect(cluster.state.examples(after: 0).map(\.record.kindCode) == [.agentChanged, .agentChanged])
    }

    @Test("a checkpoint never goes back, and never claims examples that do not exist")
    func checkpoints() throws {
        var cluster = try cluster()
        for id in ["a", "b"] { try cluster.request(feedback(on: id, 1)) }
        let rejections = try [(0, 2), (0, 1), (0, 3), (1, 1), (0, 2)].map {
            try cluster.propose(checkpoint($0, $1)).rejection
        }
        #expect(rejections == [nil, .stale, .invalid(field: "through"), nil, .stale])
        try cluster.restart()
        #expect(cluster.state.modelCheckpoint?.generation == 1 && cluster.state.modelCheckpoint?.models == Data([1]))
    }

    @Test("version 7 records nothing and refuses the new commands; its steps are history for later")
    func version7() throws {
        var cluster = try cluster(version: 7)
        try cluster.submit("t") { $0.target = "src" }
        try cluster.complete("t", finish: .completed)
        #expect(cluster.state.lastExample == 0)
        let refusal = Rejection.invalid(field: "machine_version")
        #expect(try cluster.submit("u") { $0.conditions.inputBytes = 1 }.rejection == refusal)
        for command in [
            feedback(on: "t", 1), checkpoint(1, 0), .settingsChanged(.with { $0.settings.learnedSelection = 1 }),
        ] {
            #expect(try cluster.propose(command).rejection == refusal)
        }
        #expect(cluster.state.steps(finishedBefore: .max, limit: 9).map(\.target) == ["src"])
    }
}
