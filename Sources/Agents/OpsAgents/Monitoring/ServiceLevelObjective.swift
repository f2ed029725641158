import AnalysisKit
import JSON
import TextEncoding

/// What share of events a service promises to serve well, and the mathematics of its error budget.
///
/// Formulas and windows: The Site Reliability Workbook, chapter 5, "Alerting on SLOs", table 5-8.
struct ServiceLevelObjective: Sendable, Equatable {
    /// In percent, between 0 and 100 without both.
    let percent: Double
    /// The days over which the promise holds.
    let windowDays: Int

    /// The share of events that may fail, 0 to 1. Rounded, for 1 - 0.999 is not 0.001 in binary.
    var errorBudget: Double { Significant.rounded((100 - percent) / 100, 12) }

    /// The time that all events may fail, in minutes.
    var budgetMinutes: Double { errorBudget * Double(windowDays) * 24 * 60 }

    /// How many times faster than allowed the budget is spent.
    func burnRate(errorShare: Double) -> Double { errorShare / errorBudget }

    /// The share of the budget that is spent when errors go on at a rate for some hours.
    func spent(burnRate: Double, hours: Double) -> Double { burnRate * hours / (Double(windowDays) * 24) }

    /// How the budget stands.
    struct Balance: Sendable, Equatable {
        var burnRate: Double
        /// Of the budget; below 0 where the promise is broken.
        var left: Double
        /// Until nothing is left at this rate; nil where the budget lasts to the end of the window.
        var daysToExhaustion: Double?
    }

    /// - Parameters:
    ///   - goodPercent: what was measured since the window began.
    ///   - elapsedDays: how much of the window has passed; all of it for a window that moves along.
    func balance(goodPercent: Double, elapsedDays: Double) -> Balance {
        let rate = burnRate(errorShare: Significant.rounded((100 - goodPercent) / 100, 12))
        let left = 1 - spent(burnRate: rate, hours: elapsedDays * 24)
        guard left > 0 else { return Balance(burnRate: rate, left: left, daysToExhaustion: 0) }
        let days = rate > 0 ? left * Double(windowDays) / rate : .infinity
        return Balance(
            burnRate: rate, left: left, daysToExhaustion: days < Double(windowDays) - elapsedDays ? days : nil)
    }

    /// Two windows and the burn rate that both must exceed. The long one shows that it matters, the short one that it
    /// goes on.
    struct BurnRateAlert: Sendable {
        var name: String
        var severity: String
        var longHours: Int
        /// A twelfth of the long window.
        var shortMinutes: Int
        var burnRate: Double
        var pending: String

        var longWindow: String { longHours < 24 ? "\(longHours)h" : "\(longHours / 24)d" }
        var shortWindow: String { shortMinutes < 60 ? "\(shortMinutes)m" : "\(shortMinutes / 60)h" }
    }

    static let alerts = [
        BurnRateAlert(name: "Fast", severity: "page", longHours: 1, shortMinutes: 5, burnRate: 14.4, pending: "2m"),
        BurnRateAlert(name: "Medium", severity: "page", longHours: 6, shortMinutes: 30, burnRate: 6, pending: "15m"),
        BurnRateAlert(name: "Slow", severity: "ticket", longHours: 24, shortMinutes: 120, burnRate: 3, pending: "1h"),
        BurnRateAlert(name: "Drip", severity: "ticket", longHours: 72, shortMinutes: 360, burnRate: 1, pending: "3h"),
    ]

    /// The share of errors above which an alert fires.
    func threshold(_ alert: BurnRateAlert) -> Double { Significant.rounded(alert.burnRate * errorBudget, 12) }

    /// Those that can fire: with a modest objective not even an outage burns the budget fast enough for all.
    var reachableAlerts: [BurnRateAlert] { Self.alerts.filter { threshold($0) < 1 } }
}

extension ServiceLevelObjective {
    /// - Returns: nil where the task names no objective.
    /// - Throws: `invalidInput`, naming the parameter.
    init?(_ arguments: JSONValue) throws(AgentError) {
        guard let percent = try Self.percent(arguments, "objective") else { return nil }
        guard percent > 0, percent < 100 else {
            throw .invalidInput([
                FieldError(field: "parameters.objective", message: "must be between 0 and 100, such as 99.9")
            ])
        }
        self.percent = percent
        let days = arguments["window_days"]?.integerValue ?? Int64(MonitoringAgent.windowDays)
        guard MonitoringAgent.windowRange.contains(days) else {
            let range = MonitoringAgent.windowRange
            let message = "must be \(range.lowerBound) to \(range.upperBound)"
            throw .invalidInput([FieldError(field: "parameters.window_days", message: message)])
        }
        windowDays = Int(days)
    }

    /// `99.9`, `99.9 %`; 0 to 100.
    static func percent(_ arguments: JSONValue, _ name: String) throws(AgentError) -> Double? {
        guard let value = arguments[name] else { return nil }
        let text = (value.stringValue ?? "").trimmed
        let digits = text.hasSuffix("%") ? String(text.dropLast()).trimmed : text
        guard let percent = value.numberValue ?? Double(metric: digits), (0...100).contains(percent) else {
            throw .invalidInput([FieldError(field: "parameters.\(name)", message: "must be a percentage, such as 99.9")]
            )
        }
        return percent
    }
}
