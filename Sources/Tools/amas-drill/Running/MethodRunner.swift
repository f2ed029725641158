import RaftSimulation

/// Takes a cluster through the steps of a drill. Whatever it injects it rolls back, also after a failure or a cancellation.
struct MethodRunner {
    /// The faults so far, in the order in which they ended.
    private(set) var spans: [FaultSpan] = []

    private let drill: Drill
    private let cluster: Cluster
    private let load: LoadGenerator
    private let journal: Journal
    private var random: RandomStream
    private var injections = 0

    init(drill: Drill, cluster: Cluster, load: LoadGenerator, journal: Journal) {
        self.drill = drill
        self.cluster = cluster
        self.load = load
        self.journal = journal
        random = RandomStream(seed: drill.seed, subject: .faults)
    }

    /// - Throws: why a fault could not be injected or rolled back, or the cluster made no progress or did not recover.
    mutating func run() async throws {
        try await waitForProgress("before the first fault")
        for _ in 0..<drill.rounds { try await run(drill.method, within: []) }
    }

    /// - Parameter outer: the injections that last meanwhile.
    private mutating func run(_ steps: [Step], within outer: [Injection]) async throws {
        for step in steps {
            var groups: [[Node]] = [[]]
            if let targets = step.targets {
                groups = targets.groups(of: cluster.nodes, leader: try await cluster.leader(), using: &random)
            }
            for group in groups { try await run(step, on: group, within: outer) }
        }
    }

    private mutating func run(_ step: Step, on targets: [Node], within outer: [Injection]) async throws {
        try Task.checkCancellation()
        injections += 1
        let injection = Injection(
            number: injections, seed: random.next(), targets: targets, cluster: cluster, load: load, journal: journal)
        let clock = journal.clock
        var span = FaultSpan(label: step.label, injected: clock.now)
        defer {
            span.ended = clock.now
            spans.append(span)
        }
        journal.add(.inject, step.label + (targets.isEmpty ? "" : " \(targets)"))
        var failure: (any Error)?
        do { try await hold(step, injection, within: outer) } catch { failure = error }
        span.rolledBack = clock.now
        journal.add(.rollback, step.label)
        if let failure {
            await journal.attempt(injection.rollback.run)
            throw failure
        }
        try await injection.rollback.run()
        // While another fault has hold of a node, the cluster cannot be whole.
        if outer.allSatisfy(\.targets.isEmpty) {
            let view = try await cluster.waitUntilHealthy(within: drill.recoveryLimit)
            span.recoverySeconds = clock.now - span.rolledBack
            journal.add(.recovered, "\(view.leader ?? "no node") is leader in term \(view.term)")
            try await waitForProgress("after \(step.label)")
        }
        try await clock.sleep(until: span.rolledBack + step.quietSeconds)
    }

    /// Injects the fault and returns when it has lasted long enough.
    private mutating func hold(_ step: Step, _ injection: Injection, within outer: [Injection]) async throws {
        try await step.fault.inject(injection)
        let (start, writes) = (journal.clock.now, load.countNewWrites())
        if step.expectation == .progress { try await waitForProgress("during \(step.label)") }
        try await run(step.during, within: outer + [injection])
        try await journal.clock.sleep(until: start + step.seconds)
        if step.expectation == .noWrites, writes() > 0 {
            throw DrillError.failed("\(writes()) writes were acknowledged during \(step.label)")
        }
    }

    private func waitForProgress(_ phase: String) async throws {
        let writes = load.countNewWrites()
        try await wait(for: "\(Limits.writesForProgress) acknowledged writes \(phase)") {
            writes() >= Limits.writesForProgress
        }
    }
}
