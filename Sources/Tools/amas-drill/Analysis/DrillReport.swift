/// From the best to the worst.
enum Verdict: String, Codable, CaseIterable, Comparable {
    case passed
    /// Safe and recovered, but a check was not met.
    case missed
    /// A gate is not zero, the cluster made no progress or did not recover, or the drill could not be completed.
    case failed

    static func < (left: Self, right: Self) -> Bool { allCases.prefix { $0 != right }.contains(left) }
}

/// The outcome of one drill.
struct DrillReport: Codable, Sendable {
    struct GateResult: Codable {
        var gate: Gate
        var count: Int
        var examples: [String]
    }

    let name: String
    let hypothesis: String
    let seed: UInt64
    let availability: Availability
    let faults: [FaultImpact]
    let gates: [GateResult]
    let acknowledgedTasks: Int
    let failedTasks: Int
    /// By how much the term rose.
    let elections: Int
    let journal: [Journal.Entry]
    private(set) var missedChecks: [String] = []
    private(set) var verdict = Verdict.passed

    var longestWindowSeconds: Double { faults.map(\.windowSeconds).max() ?? 0 }
    var errors: [String] { journal.filter { $0.event == .error }.map(\.text) }
    var violations: Int { gates.reduce(0) { $0 + $1.count } }

    init(_ drill: Drill, evidence: Evidence, spans: [FaultSpan] = [], elections: Int = 0) {
        let measured = evidence.operations.filter(\.isMeasured)
        name = drill.name
        hypothesis = drill.hypothesis
        seed = drill.seed
        availability = Availability(measured)
        faults = FaultImpact.of(spans, on: measured, rate: drill.workload.rate)
        gates = Gate.allCases.map { gate in
            let found = gate.violations(in: evidence)
            return GateResult(gate: gate, count: found.count, examples: Array(found.prefix(Limits.quotedViolations)))
        }
        acknowledgedTasks = Set(evidence.operations.compactMap(\.task)).count
        failedTasks = evidence.stored?.count { $0.status == "failed" } ?? 0
        self.elections = elections
        journal = evidence.journal
        missedChecks = drill.checks.misses(in: self)
        verdict = violations > 0 || !errors.isEmpty ? .failed : missedChecks.isEmpty ? .passed : .missed
    }
}

/// The outcome of one `amas-drill run`.
struct RunReport: Codable, Sendable {
    var suite: String
    var checks: Suite.CheckPolicy
    /// As they were at the time of the run.
    var faultRates: [String: Double]
    var drills: [DrillReport] = []

    /// How many drills make the run fail.
    var failures: Int { drills.count { $0.verdict >= (checks == .enforce ? .missed : .failed) } }
}
