import Foundation
import JSON
import LoopbackClient
import Synchronization
import Testing

/// Three real nodes that ask models through sixteen stand-ins.
extension ProcessTests {
    @Test("of 5,000 requests all are answered while fourteen of sixteen providers fail, each in its own way")
    func providersFail() async throws {
        try await StandIn.run { providers in
            let faults = [
                #"{"kind":"status","status":500}"#, #"{"kind":"status","status":429,"retry_after":"30"}"#,
                #"{"kind":"status","status":429,"body":"quota"}"#, #"{"kind":"status","status":401}"#,
                #"{"kind":"status","status":402}"#, #"{"kind":"status","status":503,"share":0.7}"#, #"{"kind":"hang"}"#,
                #"{"kind":"reset"}"#, #"{"kind":"malformed"}"#, #"{"kind":"content_type"}"#,
                #"{"kind":"status","status":424}"#,
                #"{"kind":"in_band"}"#, #"{"kind":"cut"}"#, #"{"kind":"status","status":404}"#,
            ]
            for (provider, fault) in zip(StandIn.providers, faults) {
                try await providers.set(provider, #"{"faults":[\#(fault)]}"#)
            }
            try await ClusterProcesses.run(environment: providers.environment()) { cluster in
                let chat = ChatLoad(cluster)
                await chat.run(5_000, atOnce: 24)
                #expect(chat.answered == 5_000, "\(chat.failures.prefix(5))")
                for provider in StandIn.providers.prefix(faults.count) {
                    let calls = try await providers.counts(provider).calls
                    #expect(calls >= 1 && calls < 500, "\(provider) was called \(calls) times")
                }
            }
        }
    }

    @Test("a provider that hangs is left alone by all nodes, and asked again by one at a time until it works")
    func providerHangs() async throws {
        try await StandIn.run { providers in
            var environment = providers.environment(["groq", "mistral"], firstByteSeconds: 1)
            environment["AMAS_BREAKER_FIRST_WAIT_SECONDS"] = "3"
            environment["AMAS_BREAKER_PROBE_SECONDS"] = "2"
            try await ClusterProcesses.run(environment: environment) { cluster in
                let chat = ChatLoad(cluster)
                await chat.run(200, atOnce: 6)
                #expect(try await providers.counts("mistral").calls <= 20, "the first in the chain answers nearly all")
                let before = try await providers.counts("groq").calls
                try await providers.set("groq", #"{"faults":[{"kind":"hang"}]}"#)
                let load = Task { await chat.runUntilStopped(atOnce: 6) }
                try await until("the circuit is open on every node") {
                    var states: [String?] = []
                    for port in cluster.ports { states.append(try await cluster.breaker("groq", at: port)) }
                    return states.allSatisfy { $0 != "closed" }
                }
                // Five that fail, two at once on each node, and the six that had begun when it stopped to answer.
                let exposed = try await providers.counts("groq").calls - before
                #expect(exposed <= 5 + 2 * 3 + 6, "\(exposed) calls")
                let leader = try await cluster.leader()
                try await cluster.kill(leader, "KILL")
                try await until("another leader") { await cluster.hasSuccessor(leader) }
                let survivors = cluster.nodes.filter { $0.name != leader }
                for node in survivors {
                    #expect(
                        try await cluster.breaker("groq", at: node.port) != "closed", "a new leader forgets nothing")
                }
                // From now on every call is a probe.
                try await until("the last calls are given up") { try await providers.counts("groq").inFlight == 0 }
                try await providers.forget("groq")
                try await providers.set("groq", #"{"faults":[{"kind":"hang"}]}"#)
                try await until("it is probed") { try await providers.counts("groq").calls >= 2 }
                #expect(try await providers.counts("groq").maxInFlight == 1)
                try await providers.heal("groq")
                try await until("it takes part again") {
                    try await cluster.breaker("groq", at: survivors[0].port) == "closed"
                }
                chat.stop()
                await load.value
                #expect(chat.failures.isEmpty, "\(chat.failures.prefix(5))")
            }
        }
    }
}

extension ClusterProcesses {
    /// The state of a provider's circuit as a node sees it.
    fileprivate func breaker(_ provider: String, at port: Int) async throws -> String? {
        let providers = try await request(port, "GET", "/api/v1/agents/ai-providers").json["providers"]?.arrayValue
        return providers?.first { $0["provider_id"]?.stringValue == provider }?["breaker"]?["state"]?.stringValue
    }
}

/// Clients that ask for completions through the balancer, one request after the other.
private final class ChatLoad: Sendable {
    private let cluster: ClusterProcesses
    private let state = Mutex(State())

    private struct State {
        var begun = 0
        var answered = 0
        var failures: [String] = []
        var isStopped = false
    }

    init(_ cluster: ClusterProcesses) { self.cluster = cluster }

    var answered: Int { state.withLock(\.answered) }
    var failures: [String] { state.withLock(\.failures) }

    func run(_ count: Int, atOnce clients: Int) async {
        let end = state.withLock(\.begun) + count
        await run(atOnce: clients) { $0.begun >= end }
    }

    func runUntilStopped(atOnce clients: Int) async { await run(atOnce: clients) { $0.isStopped } }

    /// The requests under way are answered.
    func stop() { state.withLock { $0.isStopped = true } }

    private func run(atOnce clients: Int, until isOver: @escaping @Sendable (State) -> Bool) async {
        await withTaskGroup(of: Void.self) { group in
            for _ in 0..<clients {
                group.addTask {
                    while let number = self.next(until: isOver) { await self.ask(number) }
                }
            }
        }
    }

    private func next(until isOver: (State) -> Bool) -> Int? {
        state.withLock { state in
            guard !isOver(state) else { return nil }
            state.begun += 1
            return state.begun
        }
    }

    private func ask(_ number: Int) async {
        let body = #"{"model":"auto","messages":[{"role":"user","content":"question \#(number)"}]}"#
        // With its key the balancer may send it to another node when one dies.
        let headers = ["Idempotency-Key": "chat-\(UUID().uuidString)"]
        let failure: String?
        do {
            let reply = try await cluster.request(
                cluster.balancerPort, "POST", "/v1/chat/completions", headers, body: body)
            let isAnswer = reply.status == 200 && reply.json["choices"] != nil
            failure = isAnswer ? nil : "\(reply.status): \(reply.text.prefix(300))"
        } catch {
            failure = "\(error)"
        }
        state.withLock { state in
            if let failure { state.failures.append(failure) } else { state.answered += 1 }
        }
    }
}
