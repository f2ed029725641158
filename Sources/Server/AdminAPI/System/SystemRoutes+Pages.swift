import APICore
import APISupport
import HTTPTypes
import JSON
import Orchestration
import Raft
import Telemetry

extension SystemRoutes {
    /// `GET /metrics`, `GET /api/v1/system/metrics`
    func readMetrics(_ call: Call) async throws(Problem) -> Answer {
        let format = ExpositionFormat.negotiate(accept: call.header(.accept))
        return .text(context.registry.exposition(format), type: format.contentType)
    }

    /// `GET /problems/{code}`: what a problem's `type` leads to.
    func readProblem(_ call: Call) async throws(Problem) -> Answer {
        guard let code = ProblemCode(rawValue: call.parameters[0]) else {
            throw Problem(.notFound, "unknown problem type")
        }
        return Answer.json { json in
            json.field("type", "/problems/\(code.rawValue)")
            json.field("title", code.title)
            json.field("status", code.status)
            json.field("retry_after_seconds", code.retryAfterSeconds)
        }.taggedByContent()
    }

    /// `GET /`: for a person with a browser.
    func frontPage(_ call: Call) async throws(Problem) -> Answer {
        let status = cluster.status
        let isReady = status?.unreadyReason == nil && status != nil && !context.condition.isLeaving
        let leader = status?.standing.leader.map(cluster.name(of:)) ?? "none"
        return .page(
            """
            <!doctype html>
            <html lang="en"><head><meta charset="utf-8"><title>AMAS</title>
            <meta name="viewport" content="width=device-width">
            <style>\(Self.style)</style></head><body>
            <h1>AMAS</h1>
            <p>A highly available cluster that runs AI agents.</p>
            <dl><dt>Node</dt><dd>\(HTML.escaped(status?.name ?? "starting"))</dd>
            <dt>State</dt><dd>\(isReady ? "ready" : HTML.escaped(status?.unreadyReason ?? "not ready"))</dd>
            <dt>Leader</dt><dd>\(HTML.escaped(leader))</dd>
            <dt>Version</dt><dd>\(HTML.escaped(version))</dd></dl>
            <ul><li><a href="\(DashboardFiles.path)">Dashboard</a></li>
            <li><a href="/api/v1/health">Component health</a></li>
            <li><a href="/docs">API reference</a> and <a href="/openapi.json">OpenAPI 3.1</a>: use any user name, and \
            an API key
            as the password</li>
            <li>Documentation: README.md</li></ul>
            </body></html>
            """, style: Self.style)
    }

    private static let style =
        "body{font:16px/1.5 system-ui,sans-serif;max-width:40rem;margin:3rem auto;padding:0 1rem}dt{font-weight:600}"
}
