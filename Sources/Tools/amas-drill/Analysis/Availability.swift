/// How well the measured requests of a drill were served.
struct Availability: Codable, Sendable {
    /// The requests that were due in one second.
    struct Slice: Codable {
        var requests = 0
        var failed = 0
        var slowestSeconds = 0.0

        /// Less than 99 % succeeded.
        var isBad: Bool { failed * 100 > requests }
    }

    /// The downtime that 99.9 % allows in 30 days.
    static let monthlyBudgetSeconds = 2_592.0

    /// From the drill's first second on.
    private(set) var slices: [Slice] = []
    /// How many failed for each reason.
    private(set) var failures: [String: Int] = [:]
    /// Of all requests, failed ones too, in seconds since they were due.
    let latency: Quantiles
    let requests: Int
    let failed: Int

    init(_ operations: [Operation]) {
        latency = Quantiles(operations.map(\.latency))
        requests = operations.count
        failed = operations.count { !$0.isGood }
        for operation in operations {
            let second = Int(operation.due)
            while slices.count <= second { slices.append(Slice()) }
            slices[second].requests += 1
            slices[second].slowestSeconds = max(slices[second].slowestSeconds, operation.latency)
            guard let failure = operation.failure else { continue }
            slices[second].failed += 1
            failures[failure, default: 0] += 1
        }
    }

    /// From 0 to 1; 0 if nothing was asked.
    var byRequest: Double { Double(requests - failed) / Double(max(1, requests)) }

    /// The share of the seconds with requests that were not bad.
    var byTime: Double {
        let used = slices.count { $0.requests > 0 }
        return Double(used - badSeconds) / Double(max(1, used))
    }

    var badSeconds: Int { slices.count(where: \.isBad) }

    /// The share of a month's error budget that the bad seconds take.
    var budgetSpent: Double { Double(badSeconds) / Self.monthlyBudgetSeconds }
}
