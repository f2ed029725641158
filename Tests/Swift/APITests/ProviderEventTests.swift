import ClusterState
import JSON
import Orchestration
import Raft
import SwiftProtobuf
import Testing

@testable import EventAPI
@testable import APICore

@Suite("What clients hear of providers")
struct ProviderEventTests {
    /// A state in which an operator has opened a breaker, and the event of that.
    private func opened() throws -> (ClusterState, Event) {
        var state = ClusterState()
        func apply(_ body: Command.OneOf_Body) throws -> Applied {
            let envelope = try Envelope(command: Command(body), session: nil, sequence: 0, floor: 0, tenant: "default")
            return try state.apply(index: state.index.next, term: Term(1), entry: envelope.encoded()[...])
        }
        _ = try apply(
            .clusterCreated(
                .with {
                    $0.clusterID = "c"
                    $0.generation = 1
                    $0.machineVersion = ClusterState.providersSince
                }))
        let applied = try apply(
            .breakerOpened(
                .with {
                    $0.providerID = "groq"
                    $0.causeCode = .operator
                    $0.requestedBy = "olga"
                    $0.policy.firstWaitMilliseconds = 60_000
                    $0.policy.longestWaitMilliseconds = 600_000
                    $0.policy.successesToClose = 2
                    $0.policy.probeMilliseconds = 30_000
                }))
        return (state, try #require(applied.events.first))
    }

    @Test("a breaker that changes is told of on the channel of the providers, with what it was and why")
    func event() throws {
        let (state, event) = try opened()
        let message = EventMessage(event, of: state, epoch: "c.1", limits: APILimits()) { "\($0)" }
        #expect(message.channels == [.providers])
        let text = String(decoding: message.text(for: .providers), as: UTF8.self)
        let data = [
            #""provider":"groq","state":"open","previous_state":"closed","cause":"operator","epoch":2"#,
            #""disabled":false"#, #""requested_by":"olga""#,
        ]
        for part in data { #expect(text.contains(part), "\(text)") }
    }

    @Test("who can no longer resume is told how all providers are")
    func snapshot() throws {
        let (state, _) = try opened()
        let json = ChannelSnapshot.json(
            of: .providers, in: state, tenant: "default", filter: nil, visibility: nil, limits: APILimits())
        let text = String(decoding: json, as: UTF8.self)
        #expect(
            text.contains(#"{"providers":[{"provider":"groq","state":"open","cause":"operator","epoch":2"#), "\(text)")
    }
}
