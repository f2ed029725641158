/// What a drill hopes for beyond the gates. Unlike those, these depend on the speed of the machine.
struct Checks: Sendable {
    var availabilityPercent: Double?
    var failedRequests: Int?
    var failedTasks: Int?
    var windowMilliseconds: Double?
    var elections: Int?

    /// One line for each check that is set.
    var descriptions: [String] {
        [
            availabilityPercent.map { "at least \($0) % of the requests succeed" },
            failedRequests.map { "at most \($0) requests fail" },
            failedTasks.map { "at most \($0) tasks fail" },
            windowMilliseconds.map { "no window is longer than \(Int($0)) ms" },
            elections.map { "at most \($0) elections" },
        ].compactMap(\.self)
    }

    /// One line for each check that the figures do not meet.
    func misses(in report: DrillReport) -> [String] {
        func excess(_ name: String, _ value: Int, over limit: Int?) -> String? {
            limit.flatMap { value > $0 ? "\(name): \(value), allowed \($0)" : nil }
        }
        let (ratio, window) = (report.availability.byRequest, report.longestWindowSeconds)
        return [
            availabilityPercent.flatMap { ratio * 100 < $0 ? "availability: \(ratio.asPercent), target \($0) %" : nil },
            excess("failed requests", report.availability.failed, over: failedRequests),
            excess("failed tasks", report.failedTasks, over: failedTasks),
            windowMilliseconds.flatMap {
                window * 1_000 > $0 ? "longest window: \(window.asMilliseconds), allowed \(Int($0)) ms" : nil
            },
            excess("elections", report.elections, over: elections),
        ].compactMap(\.self)
    }
}

extension Checks {
    init(_ fields: Fields) throws {
        availabilityPercent = try fields.optionalNumber("min_availability_percent", 0...100)
        failedRequests = try fields.optionalNumber("max_failed_requests", 0...Limits.requests)
        failedTasks = try fields.optionalNumber("max_failed_tasks", 0...Limits.requests)
        windowMilliseconds = try fields.optionalNumber("max_window_ms", 0...3_600_000)
        elections = try fields.optionalNumber("max_elections", 0...10_000)
    }
}
