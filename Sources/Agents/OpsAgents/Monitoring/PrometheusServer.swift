import AgentRuntime
import AnalysisKit
import Egress
import JSON

/// A Prometheus, or what speaks its API (https://prometheus.io/docs/prometheus/latest/querying/api/).
struct PrometheusServer: Sendable, Hashable {
    /// Scheme, host and path without a slash at the end.
    let address: String

    /// - Parameter url: as people copy it: pages of the user interface lead to their server.
    init(_ url: EgressURL) {
        var path = url.pathAndQuery.prefix { $0 != "?" }.split(separator: "/")
        let pages: Set<Substring> = [
            "graph", "alerts", "targets", "rules", "status", "config", "query", "flags", "tsdb-status",
        ]
        if let last = path.last, pages.contains(last) { path.removeLast() }
        address = ([url.endpoint.description] + path.map(String.init)).joined(separator: "/")
    }

    /// - Throws: `unreachable` where no URL can be made, as for a query of many thousand bytes.
    func url(_ path: String, _ parameters: [(name: String, value: String)]) throws(AgentError) -> EgressURL {
        let query = parameters.map { "\($0.name)=\(PercentEncoding.encode($0.value))" }.joined(separator: "&")
        do throws(PolicyDenial) {
            return try EgressURL("\(address)/\(path)" + (query.isEmpty ? "" : "?\(query)"))
        } catch {
            throw .unreachable(address, reason: "\(error)")
        }
    }
}

/// The server's answer to one question.
enum PrometheusAnswer: Sendable {
    case data(JSONValue)
    /// It says no; the words are its own.
    case refused(String)
}

extension ToolContext {
    /// Asks the API. Equal questions are asked once in a run.
    func ask(
        _ server: PrometheusServer, _ path: String, _ parameters: [(name: String, value: String)] = []
    ) async throws(AgentError) -> PrometheusAnswer {
        let page = try await fetch(try server.url("api/v1/\(path)", parameters))
        // An answer may have megabytes.
        return try await threads.run(deadline: deadline) { _ throws(AgentError) in
            let answer = try? AgentJSON.decode(JSONValue.self, from: page.body)
            if answer?["status"]?.stringValue == "success", let data = answer?["data"] { return .data(data) }
            return .refused(answer?["error"]?.stringValue ?? "answers \(page.status) \(page.mediaType)")
        }
    }
}
