import AgentRuntime
import AnalysisKit
import Egress
import JSON

/// What a task's target turned out to be.
enum MonitoredTarget: Sendable {
    /// An endpoint that exposes metrics, and what it has answered.
    case endpoint(WebPage)
    case prometheus(PrometheusServer)
    /// A file or folder of the workspace.
    case files(String)
    /// The task names none.
    case missing

    /// What Prometheus itself asks for, so that the answer is the one that it would get.
    private static let accepted = """
        application/openmetrics-text;version=1.0.0,application/openmetrics-text;version=0.0.1;q=0.75,\
        text/plain;version=0.0.4;q=0.5,*/*;q=0.1
        """

    fileprivate static func request(_ url: EgressURL) -> WebRequest {
        var request = WebRequest(url)
        request.headers = [HTTPHeader("Accept", accepted)]
        return request
    }
}

extension ToolContext {
    /// Asks the target, once in a run, what it is.
    /// - Throws: `unreachable` for an address that is neither; what `fetch` throws.
    func monitored(_ arguments: JSONValue) async throws(AgentError) -> MonitoredTarget {
        guard let text = arguments["target"]?.stringValue else { return .missing }
        switch try AgentTarget(text, as: [.webAddress, .workspacePath], limits: limits) {
        case .path(let path): return .files(path)
        case .host: return .missing
        case .address(let url):
            let page = try await firstAnswer(of: url)
            if page.status == 200, Exposition.isRecognised(in: page.body, mediaType: page.mediaType) {
                return .endpoint(page)
            }
            let server = PrometheusServer(url)
            if case .data = try await ask(server, "status/buildinfo") { return .prometheus(server) }
            let kind = page.mediaType.isEmpty ? "without a type" : page.mediaType
            throw .unreachable(
                url.description,
                reason: "returned \(page.status) \(kind): neither a metrics endpoint nor a Prometheus server")
        }
    }

    /// Silence is remembered as well, as a page without a status: else every tool of the run would wait for it.
    private func firstAnswer(of url: EgressURL) async throws(AgentError) -> WebPage {
        let request = MonitoredTarget.request(url)
        if let known = pages[request], known.status == 0 { throw .unreachable(url.description, reason: known.text) }
        do throws(AgentError) {
            return try await fetch(request)
        } catch {
            if case .unreachable(_, let reason, _) = error {
                pages[request] = WebPage(url: url, status: 0, headers: [], body: Array(reason.utf8), elapsed: .zero)
            }
            throw error
        }
    }

    /// The same for tools that come after the one that reports a target out of reach.
    func monitoredIfReachable(_ arguments: JSONValue) async throws(AgentError) -> MonitoredTarget {
        do throws(AgentError) {
            return try await monitored(arguments)
        } catch {
            if error.endsRun { throw error }
            return .missing
        }
    }
}
