import Foundation

/// Runs one drill on a running cluster: steady state, faults under load, then the search for what was lost.
struct DrillRunner: Sendable {
    private let drill: Drill
    private let cluster: Cluster
    private let folder: DrillFolder
    private let journal = Journal()
    private let load: LoadGenerator
    private let subscriber: EventSubscriber

    init(drill: Drill, cluster: Cluster, folder: DrillFolder) {
        self.drill = drill
        self.cluster = cluster
        self.folder = folder
        load = LoadGenerator(sender: RequestSender(endpoint: cluster.balancer, clock: journal.clock), seed: drill.seed)
        subscriber = EventSubscriber(endpoint: cluster.balancer, clock: journal.clock)
    }

    /// Leaves the report in the folder. What goes wrong after the steady state is part of it.
    /// - Throws: if the cluster is not healthy to begin with, or the files cannot be written.
    func run() async throws {
        let logs = NodeLogs(of: cluster)
        let before = try await cluster.waitUntilHealthy(within: drill.recoveryLimit)
        async let _ = subscriber.run()
        async let _ = publishAvailability()
        try await wait(for: "a subscription to events") { subscriber.isSubscribed }

        let agents = WaitingAgents(endpoint: cluster.balancer)
        try await agents.start(count: drill.workload.waitingAgents)
        async let chatting = journal.attempt { try await agents.run(recoveryLimit: drill.recoveryLimit) }
        let traffic = Task { try await load.run(drill.workload) }
        var method = MethodRunner(drill: drill, cluster: cluster, load: load, journal: journal)
        if await journal.attempt({ try await method.run() }) == nil { await noteViews() }
        traffic.cancel()
        await journal.attempt { try await traffic.value }
        agents.stopSending()
        let chats = await chatting ?? []
        if !chats.isEmpty { journal.note("\(chats.count) waiting agents were sent \(chats.map(\.sent).reduce(0, +)) messages") }

        var evidence = Task.isCancelled ? Evidence() : await inspect()
        evidence.chats = chats
        evidence.operations = load.operations
        evidence.logLines = try logs.collect(into: folder.path)
        evidence.journal = journal.entries
        evidence.clocksJumped = drill.facilities.contains(.clocks)
        let term = await cluster.views().map(\.term).max() ?? before.term
        let report = DrillReport(drill, evidence: evidence, spans: method.spans, elections: max(0, term - before.term))
        try folder.write(report, operations: evidence.operations)
    }

    /// Looks at what the cluster holds once it has come to rest.
    private func inspect() async -> Evidence {
        var evidence = Evidence()
        let views = await journal.attempt { try await cluster.waitUntilIdle(within: drill.recoveryLimit) }
        await journal.attempt(load.readEverything)
        guard let views else {
            await noteViews()
            return evidence
        }
        for view in views { evidence.hashes[view.node] = view.stateHash }
        evidence.stored = await journal.attempt { try await cluster.database.tasks(titled: load.sender.prefix) }
        let operations = load.operations
        await journal.attempt {
            try await wait(for: "the last events", within: drill.recoveryLimit) {
                subscriber.seen.missing(of: operations).isEmpty
            }
        }
        evidence.events = subscriber.seen
        if subscriber.seen.lastReset != nil {
            journal.note("the subscriber was notified of a gap: earlier events may be missing")
        }
        if drill.facilities.contains(.clocks) { journal.note("clocks jumped, so unfenced results cannot be detected") }
        await journal.attempt { try Self.requireSubstance(of: operations, evidence.stored ?? []) }
        return evidence
    }

    /// Gates that had nothing to judge have not been passed.
    private static func requireSubstance(of operations: [Operation], _ stored: [StoredTask]) throws {
        if operations.contains(where: { $0.kind == .read && $0.status == 200 && $0.index == nil }) {
            throw DrillError.failed("a response had no X-Amas-Index, so stale reads cannot be detected")
        }
        if operations.contains(where: { $0.kind == .submit }), !stored.contains(where: { $0.status == "completed" }) {
            throw DrillError.failed("no task completed")
        }
    }

    private func noteViews() async {
        for view in await cluster.views() { journal.note(view.summary) }
    }

    private func publishAvailability() async {
        repeat {
            folder.publish(availability: load.availability)
        } while (try? await Task.sleep(for: .seconds(1))) != nil
    }
}
