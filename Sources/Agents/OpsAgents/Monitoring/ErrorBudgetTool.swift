import AgentRuntime
import AnalysisKit
import JSON

/// Does the sums of a service level objective: budget, what is left of it, and when to alert.
struct ErrorBudgetTool: Tool {
    let name: ToolName = "error_budget"
    let summary = "Computes error budget, burn rate, time to exhaustion and alert thresholds of an objective."
    let inputSchema = MonitoringAgent.inputSchema

    private static let exhausted = Rule(
        id: "slo.exhausted", severity: .high, certainty: .measured, title: "The error budget is spent",
        description: "The service has failed at least as often as its objective allows in the whole window.",
        remediation: "Put reliability before features until the error budget has recovered.")
    private static let burning = Rule(
        id: "slo.burning", severity: .medium, certainty: .measured, title: "The error budget will not last",
        description: "At this rate nothing of it is left before the window ends.",
        remediation: "Find what spends the error budget before it is gone.")

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        guard let objective = try ServiceLevelObjective(arguments) else {
            guard arguments["target"] != nil else {
                throw AgentError.invalidInput([
                    FieldError(field: "target", message: "target or parameters.objective is required")
                ])
            }
            return .nothingToDo(name)
        }
        let promise = "\(objective.percent) % in \(Grouped.many(objective.windowDays, "day"))"
        var evidence = Evidence(tool: name, headline: "", coverage: Coverage(examined: 1, seen: 1))
        evidence.headline = "\(promise) allow \(Significant.text(objective.budgetMinutes)) minutes of outage"
        evidence.metrics = [Metric("budget_minutes", "minutes of outage allowed", objective.budgetMinutes)]
        evidence.tables = [alerts(objective)]
        let measured: Double?
        do throws(AgentError) {
            measured = try await self.measured(arguments, objective, in: context)
        } catch {
            if error.endsRun { throw error }
            evidence.notes = ["The share of good requests was not read: \(error)"]
            return evidence
        }
        guard let measured else { return evidence }

        let given = arguments["elapsed_days"]?.integerValue ?? Int64(objective.windowDays)
        let elapsed = Int(max(0, min(Int64(objective.windowDays), given)))
        let balance = objective.balance(goodPercent: measured, elapsedDays: Double(elapsed))
        let facts = "\(measured) % good in \(Grouped.many(elapsed, "day")), promised \(promise)"
        // Without the query of an address, which may hold a secret.
        let place = arguments["target"]?.stringValue.map { String($0.prefix { $0 != "?" }) } ?? "parameters.measured"
        let text = MonitoredText(path: place, limits: context.limits)
        let left = "\(Grouped.tenths(100 * balance.left)) % of the error budget left"
        evidence.headline += "; \(left)"
        if balance.left <= 0 {
            evidence.setFindings([text.finding(Self.exhausted, evidence: facts)], limit: 1)
        } else if let days = balance.daysToExhaustion {
            let until = "\(left), gone in \(Grouped.tenths(days)) days"
            evidence.headline += ", gone in \(Grouped.tenths(days)) days"
            evidence.setFindings([text.finding(Self.burning, evidence: "\(facts): \(until)")], limit: 1)
        }
        evidence.metrics += [
            Metric("budget_left", "error budget left", 100 * balance.left, unit: .percent),
            Metric("burn_rate", "burn rate", balance.burnRate),
        ]
        return evidence
    }

    /// What the task says, or else what a Prometheus has counted.
    private func measured(
        _ arguments: JSONValue, _ objective: ServiceLevelObjective, in context: ToolContext
    ) async throws(AgentError) -> Double? {
        if let percent = try ServiceLevelObjective.percent(arguments, "measured") { return percent }
        guard case .prometheus(let server) = try await context.monitoredIfReachable(arguments) else { return nil }
        let job = try MonitoringAgent.job(arguments)
        return try await context.goodPercent(on: server, job: job, days: objective.windowDays)
    }

    private func alerts(_ objective: ServiceLevelObjective) -> EvidenceTable {
        let reachable = Set(objective.reachableAlerts.map(\.name))
        return EvidenceTable(
            title: "Burn-rate alerts",
            columns: [
                .init("Severity"), .init("Long window"), .init("Short window"), .init("Burn rate", isNumber: true),
                .init("Budget spent", isNumber: true), .init("Errors above", isNumber: true),
            ],
            rows: ServiceLevelObjective.alerts.map { alert in
                let spent = objective.spent(burnRate: alert.burnRate, hours: Double(alert.longHours))
                let threshold = "\(Significant.text(100 * objective.threshold(alert))) %"
                return [
                    alert.severity, alert.longWindow, alert.shortWindow, Significant.text(alert.burnRate),
                    "\(Grouped.tenths(100 * spent)) %", reachable.contains(alert.name) ? threshold : "never",
                ]
            }, limit: 10)
    }
}
