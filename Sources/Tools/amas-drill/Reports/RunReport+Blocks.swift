/// What a report says, in the order in which it says it.
extension RunReport {
    /// The short form: a line for each drill and each kind of fault, and all that went wrong.
    var summary: [Block] {
        let head = [
            "drill", "verdict", "requests", "failed", "by request", "by time", "longest window", "slowest request",
            "violations",
        ]
        let rows = drills.map { drill in
            let availability = drill.availability
            return [
                drill.name, "\(drill.verdict)", "\(availability.requests)", "\(availability.failed)",
                availability.byRequest.asPercent, availability.byTime.asPercent,
                drill.longestWindowSeconds.asMilliseconds, availability.latency.max.asMilliseconds,
                "\(drill.violations)",
            ]
        }
        let faults = drills.flatMap(\.faults)
        let problems = drills.flatMap { drill in drill.problems.map { "\(drill.name): \($0)" } }
        return [.heading("Run of \(suite)"), .table([head] + rows), Self.windows(of: faults)] + month(of: faults)
            + (problems.isEmpty ? [] : [.paragraph(problems.joined(separator: "\n"))])
    }

    /// The summary, then every drill.
    var blocks: [Block] { summary + drills.flatMap(details) }

    private func details(of drill: DrillReport) -> [Block] {
        let (availability, latency) = (drill.availability, drill.availability.latency)
        let figures = """
            Availability: \(availability.byRequest.asPercent) of \(availability.requests) requests, \
            \(availability.byTime.asPercent) of the time.
            Error budget spent: \(availability.badSeconds) s, \(availability.budgetSpent.asPercent) of the monthly budget.
            Latency: p50 \(latency.p50.asMilliseconds), p99 \(latency.p99.asMilliseconds), max \(latency.max.asMilliseconds).
            Tasks: \(drill.acknowledgedTasks) acknowledged, \(drill.failedTasks) failed. Elections: \(drill.elections). \
            Seed: \(drill.seed).
            Gates: \(drill.gates.map { "\($0.gate.rawValue) \($0.count)" }.joined(separator: ", ")).
            """
        return [
            .heading("\(drill.name): \(drill.verdict)"), .paragraph(drill.hypothesis), .paragraph(figures),
            .timeline(Timeline(slices: availability.slices, spans: drill.faults.map(\.span))),
            Self.windows(of: drill.faults),
        ] + month(of: drill.faults)
            + [.table([["at", "event", "what"]] + drill.journal.map { [$0.at.asSeconds, "\($0.event)", $0.text] })]
    }

    private static func windows(of faults: [FaultImpact]) -> Block {
        let rows = Dictionary(grouping: faults, by: \.span.label).sorted { $0.key < $1.key }.map { label, faults in
            let windows = Quantiles(faults.map(\.windowSeconds))
            let recovery = faults.compactMap(\.span.recoverySeconds).max()?.asSeconds ?? "-"
            return [label, "\(faults.count)"]
                + [windows.p50, windows.p95, windows.p99, windows.max].map(\.asMilliseconds)
                + [recovery]
        }
        return .table([["fault", "times", "window p50", "p95", "p99", "max", "longest recovery"]] + rows)
    }

    private func month(of faults: [FaultImpact]) -> [Block] {
        guard let month = ModelledMonth(faults, rates: faultRates) else { return [] }
        var lines = [
            """
            Modelled month: \(month.expectedSeconds.asSeconds) down, 95 % upper bound \(month.upperBoundSeconds.asSeconds); \
            99.9 % allows \(Int(Availability.monthlyBudgetSeconds)) s.
            """
        ]
        if month.fewestSamples < ModelledMonth.trustedSamples {
            lines.append(
                "The bound is rough: it needs \(ModelledMonth.trustedSamples) faults of each kind, "
                    + "and one kind has \(month.fewestSamples).")
        }
        if !month.unmeasured.isEmpty {
            lines.append("Not tested, and so not included: \(month.unmeasured.joined(separator: ", ")).")
        }
        return [.paragraph(lines.joined(separator: "\n"))]
    }
}

extension DrillReport {
    /// One line for each thing that went wrong.
    fileprivate var problems: [String] {
        let reasons = availability.failures.sorted { $0.key < $1.key }.map { "\($1) × \($0)" }
        return gates.filter { $0.count > 0 }
            .map { "gate \($0.gate.rawValue) is \($0.count): \($0.examples.joined(separator: "; "))" }
            + errors.map { "error: \($0)" } + missedChecks.map { "missed \($0)" }
            + (reasons.isEmpty ? [] : ["requests failed with \(reasons.joined(separator: ", "))"])
    }
}
