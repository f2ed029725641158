import AgentRuntime
import AnalysisKit
import JSON

extension MonitoringAgent {
    /// The job whose series are meant; nil for all.
    /// - Throws: `invalidInput` for signs that would have a meaning in an expression.
    static func job(_ arguments: JSONValue) throws(AgentError) -> String? {
        guard let job = arguments["job"]?.stringValue else { return nil }
        let isPlain = job.utf8.allSatisfy { Ascii.isName($0) && $0 < 128 || [45, 46, 47, 58].contains($0) }
        guard isPlain, !job.isEmpty else {
            let message = "contains characters other than letters, digits and _ - . / :"
            throw .invalidInput([FieldError(field: "parameters.job", message: message)])
        }
        return job
    }
}

extension ToolContext {
    /// The present values of a Prometheus, of one job or all. What it exposes for others has no types; those come from
    /// what it remembers of the targets.
    func exposition(of server: PrometheusServer, job: String?) async throws(AgentError) -> Exposition {
        var types: [String: MetricType] = [:]
        var helps: [String: String] = [:]
        if case .data(let metadata) = try await ask(server, "metadata") {
            for (name, descriptions) in metadata.objectValue ?? [:] {
                let description = descriptions.arrayValue?.first
                types[name] = description?["type"]?.stringValue.flatMap { MetricType(rawValue: $0) }
                helps[name] = description?["help"]?.stringValue
            }
        }
        let series = job.map { "{job=\"\($0)\"}" } ?? "{job=~\".+\"}"
        let page: WebPage
        do throws(AgentError) {
            page = try await fetch(try server.url("federate", [("match[]", series)]))
        } catch {
            guard job == nil, case .unreachable(let place, let reason, _) = error else { throw error }
            throw .unreachable(place, reason: "\(reason); set parameters.job to narrow the query")
        }
        guard page.status == 200 else {
            throw .unreachable(server.address, reason: "/federate returned \(page.status)")
        }
        let (limits, known, texts) = (limits, types, helps)
        return try await threads.run(deadline: deadline) { interrupt throws(AgentError) in
            var exposition = try ExpositionReader.read(
                page.body, as: .prometheusText, types: known, limits: limits, interrupt: interrupt)
            for place in exposition.families.indices {
                exposition.families[place].help = texts[exposition.families[place].name]
            }
            return exposition
        }
    }

    /// The percentage of good requests over the last days; nil where nothing counts them, or there were none.
    func goodPercent(on server: PrometheusServer, job: String?, days: Int) async throws(AgentError) -> Double? {
        guard let requests = RequestMetric.best(of: try await exposition(of: server, job: job).families) else {
            return nil
        }
        func sum(_ failures: String?) -> String {
            let matchers = [job.map { "job=\"\($0)\"" }, failures].compactMap(\.self).joined(separator: ",")
            return "sum(increase(\(requests.name){\(matchers)}[\(days)d]))"
        }
        // Where nothing has failed yet there is no series of failures.
        let query = "100 * (1 - (\(sum(requests.failures)) or vector(0)) / \(sum(nil)))"
        guard case .data(let data) = try await ask(server, "query", [("query", query)]) else { return nil }
        let value = data["result"]?.arrayValue?.first?["value"]?.arrayValue?.last?.stringValue.flatMap { Double($0) }
        return value.flatMap { $0.isFinite ? min(100, max(0, Significant.rounded($0, 6))) : nil }
    }
}
