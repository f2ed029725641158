import AgentRuntime
import ClusterState
import Foundation
import JSON
import Orchestration
import Raft
import SwiftProtobuf
import Synchronization
import Testing

/// What happens outside the cluster when the node dies that does it.
@Suite("Effects", .serialized)
struct EffectTests {
    /// Sends one letter, and notes what the cluster says about it.
    private final class Sender: Sendable {
        private struct State {
            var notices: [EffectNotice] = []
            var isHeld = true
        }

        let repetition: AgentRuntime.Effect.Repetition
        /// Whether the first attempt comes to say that the letter was sent.
        let confirms: Bool
        private let state = Mutex(State())

        init(_ repetition: AgentRuntime.Effect.Repetition, confirms: Bool) {
            self.repetition = repetition
            self.confirms = confirms
        }

        var notices: [EffectNotice] { state.withLock { $0.notices } }

        func send(_ effects: any EffectLog) async throws {
            let letter = AgentRuntime.Effect(key: "letter", repetition: repetition, summary: "a letter to the mayor")
            let notice = try await effects.announce(letter)
            let isFirst = state.withLock { state in
                state.notices.append(notice)
                return state.notices.count == 1
            }
            if case .done = notice.past { return }
            if !isFirst || confirms { try await effects.confirm(letter, outcome: "taken") }
            // Whoever is first dies here.
            while isFirst { try await Task.sleep(for: .milliseconds(5)) }
        }

        var agent: AgentDeclaration {
            AgentDeclaration(
                id: "sender", name: "Sender", description: "", taskTypes: ["letters"], tools: [Letter(sender: self)],
                prompt: "", target: [],
                parameters: [ParameterDeclaration("name", .text(maximumBytes: 100), "of the step")], needsOneOf: [])
        }

        private struct Letter: Tool {
            let sender: Sender
            let name: ToolName = "letter"
            let summary = "sends"
            let inputSchema: JSONValue = ["type": "object"]

            func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
                try await sender.send(context.effects)
                return Evidence(tool: name, headline: "sent", coverage: Coverage(examined: 1, seen: 1))
            }
        }
    }

    /// A letter is sent by a node that dies before the step is over; `body` sees what becomes of it.
    private func dieWhileSending(
        _ sender: Sender, _ body: (Nodes, TaskKey, Member) async throws -> Void
    ) async throws {
        var options = Nodes.Options()
        options.agents = [sender.agent]
        options.redact = { $0.replacing("mayor", with: "[PERSON]") }
        try await Nodes.run(3, options: options) { nodes in
            let key = try await nodes.submit([("letter", [])]) { $0.steps[0].agent = "sender" }
            try await eventually("the letter is sent") { sender.notices.count == 1 }
            let state = nodes.members[0].cluster.state
            let victim = try nodes.member(try #require(state.task(key)?.assignment?.node))
            if sender.confirms {
                try await eventually("that is known") {
                    nodes.members.allSatisfy {
                        $0.cluster.state.task(key)?.record.effects.first?.stateCode == .done
                    }
                }
            }
            try await nodes.kill(victim)
            try await body(nodes, key, nodes.others(than: victim)[0])
        }
    }

    @Test(
        "what may have happened is done again under the same marker, by whoever takes the step",
        arguments: [AgentRuntime.Effect.Repetition.idempotent, .verifiable])
    func perhaps(_ repetition: AgentRuntime.Effect.Repetition) async throws {
        let sender = Sender(repetition, confirms: false)
        try await dieWhileSending(sender) { nodes, key, witness in
            let task = try await nodes.end(of: key, at: witness)
            #expect(task.status == .completed)
            #expect(sender.notices.map(\.past) == [.nothing, .perhaps])
            #expect(Set(sender.notices.map(\.marker)).count == 1)
        }
    }

    @Test("what has happened is not done again: the next attempt is told how it went")
    func done() async throws {
        let sender = Sender(.unsafe, confirms: true)
        try await dieWhileSending(sender) { nodes, key, witness in
            let task = try await nodes.end(of: key, at: witness)
            #expect(task.status == .completed)
            #expect(sender.notices.map(\.past) == [.nothing, .done(outcome: "taken")])
        }
    }

    @Test("what must not happen twice waits for a person, who is told what it is, but nothing that may not be kept")
    func unsafe() async throws {
        let sender = Sender(.unsafe, confirms: false)
        try await dieWhileSending(sender) { nodes, key, witness in
            try await eventually("a person is asked") {
                witness.cluster.state.task(key)?.status == .waitingApproval
            }
            let approval = try #require(witness.cluster.state.task(key)?.record.approvals.first)
            #expect(approval.subject.contains("a letter to the [PERSON]"))
            #expect(sender.notices.count == 1)
            _ = try await witness.cluster.propose(
                .stepDecided(
                    .with {
                        $0.taskID = key.id
                        $0.stepID = "letter"
                        $0.isApproved = true
                        $0.decidedBy = "tester"
                    }))
            #expect(try await nodes.end(of: key, at: witness).status == .completed)
            #expect(sender.notices.count == 2)
        }
    }
}
