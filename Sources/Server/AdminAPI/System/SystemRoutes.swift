package import APICore
package import APISupport
import Access
import HTTPTypes

/// The probes, health, metrics and traces of a node, and the backup of the cluster.
package struct SystemRoutes: RouteGroup, RequestHandler {
    package let context: APIContext
    /// The health of the components besides the cluster. Must not block.
    let components: @Sendable () -> [ComponentHealth]

    package init(_ context: APIContext, components: @escaping @Sendable () -> [ComponentHealth]) {
        self.context = context
        self.components = components
    }

    package var routes: [Route] { probes + system + traces + backup }
    package var schemas: [NamedSchema] { Schemas.system }

    private var probes: [Route] {
        let notReady = Route.Response(503, "The check failed.", schema: "Problem")
        return [
            Route(
                method: .get, path: "/livez", access: .open, traits: .healthCheck, operation: "livez",
                summary: "Liveness probe: fails if the process hangs and should be restarted.",
                responses: [.init(200, "The process is alive.", schema: "Status"), notReady],
                handler: live),
            Route(
                method: .get, path: "/startupz", access: .open, traits: .healthCheck, operation: "startupz",
                summary: "Startup probe: succeeds once the log has been replayed.",
                responses: [.init(200, "The node has started.", schema: "Status"), notReady], handler: started),
            Route(
                method: .get, path: "/readyz", access: .open, traits: .healthCheck, operation: "readyz",
                summary: "Readiness probe: whether a load balancer should send requests to this node.",
                responses: [.init(200, "The node is ready.", schema: "Status"), notReady], handler: ready),
            Route(
                method: .get, path: "/api/v1/ready", access: .open, traits: .healthCheck, operation: "ready",
                summary: "Readiness probe: whether a load balancer should send requests to this node.",
                responses: [.init(200, "The node is ready.", schema: "Status"), notReady], handler: ready),
            Route(
                method: .get, path: "/api/v1/health", access: .open, traits: .healthCheck, operation: "health",
                summary: "Get the health of each component.",
                responses: [.init(200, "The health report.", schema: "Health")], handler: health),
            Route(
                method: .get, path: "/", access: .open, operation: "front_page",
                summary: "Get the HTML status page.", responses: [.init(200, "The page.")],
                handler: frontPage),
        ]
    }

    private var system: [Route] {
        let metrics = { (path: String, operation: String) in
            Route(
                method: .get, path: path, access: .needs(.monitorSystem), traits: .probe, operation: operation,
                auditAction: "metrics.read",
                summary: "Get metrics as Prometheus text or OpenMetrics, selected by the Accept header.",
                responses: [.init(200, "The metrics.")],
                handler: readMetrics)
        }
        return [
            metrics("/metrics", "metrics"), metrics("/api/v1/system/metrics", "system_metrics"),
            Route(
                method: .get, path: "/problems/{code}", access: .needs(.readContract), operation: "read_problem",
                summary: "Describe a problem type.", headers: ["If-None-Match"],
                responses: [.init(200, "The problem.", schema: "ProblemKind")], handler: readProblem),
        ]
    }
}
