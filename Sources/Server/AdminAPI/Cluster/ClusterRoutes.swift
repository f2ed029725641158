package import APICore
import Access
package import AgentRuntime
import HTTPTypes

/// The cluster's status, settings and members.
package struct ClusterRoutes: RouteGroup, RequestHandler {
    package let context: APIContext
    let catalog: AgentCatalog

    package init(_ context: APIContext, catalog: AgentCatalog) {
        self.context = context
        self.catalog = catalog
    }

    package var routes: [Route] { statusAndSettings + members }
    package var schemas: [NamedSchema] { Schemas.clusterAdministration }
    package var parameters: [ParameterDescription] { [.init("member_id", nil, Schemas.positive)] }

    private var statusAndSettings: [Route] {
        [
            Route(
                method: .get, path: "/api/v1/cluster", access: .needs(.readCluster), traits: .probe,
                operation: "read_cluster",
                summary: "Get the members, leader, log indexes and failure tolerance, as seen by this node.",
                responses: [.init(200, "The cluster.", schema: "Cluster")], handler: readCluster),
            Route(
                method: .get, path: "/api/v1/cluster/settings", access: .needs(.readCluster),
                operation: "read_settings", summary: "Get the cluster-wide settings.", query: [.consistency],
                headers: ["X-Amas-Index", "If-None-Match"],
                responses: [.init(200, "The settings.", schema: "ClusterSettings")], handler: readSettings),
            Route(
                method: .patch, path: "/api/v1/cluster/settings", access: .needs(.changeCluster),
                operation: "change_settings",
                summary: "Update the given settings on all nodes at once. Null restores a default.",
                body: .json(schema: "ClusterSettingsChange", isOptional: false),
                responses: [.init(200, "All settings.", schema: "ClusterSettings")], handler: changeSettings),
        ]
    }

    private var members: [Route] {
        let route = {
            (path: String, operation: String, summary: String, schema: String, handler: @escaping Route.Handler) in
            Route(
                method: .post, path: "/api/v1/cluster/\(path)", access: .needs(.changeCluster), operation: operation,
                summary: summary, headers: ["Prefer"],
                body: .json(schema: schema, isOptional: !["NewMember", "Replacement"].contains(schema)),
                responses: [
                    .init(200, "The change is complete.", schema: "MemberChange"),
                    .init(
                        202, "The change is in progress; GET /api/v1/cluster reports its state.", schema: "MemberChange"
                    ),
                    .init(409, "The change was rejected; the detail gives the reason.", schema: "Problem"),
                ], handler: handler)
        }
        let member = "members/{member_id}"
        var removal = route(member, "remove_member", "Remove a member from the cluster.", "Nothing", removeMember)
        removal.method = .delete
        removal.body = .none
        var transfer = route(
            "transfer-leadership", "transfer_leadership", "Transfer leadership to another voter.", "LeadershipTransfer",
            transferLeadership)
        transfer.responses[0].schema = "Cluster"
        return [
            route(
                "members", "add_member",
                "Add a member. A voter joins as a learner and is promoted once it has caught up.", "NewMember",
                addMember),
            removal,
            route(
                "\(member)/promote", "promote_member", "Wait until a joining member is promoted to voter.", "Nothing",
                promoteMember
            ).repeatable,
            route(
                "\(member)/replace", "replace_member",
                "Replace a voter with another node, or readmit it with a new data directory.",
                "Replacement", replaceMember),
            route(
                "\(member)/drain", "drain_member", "Drain a member so that it gets no new tasks, or undo the drain.",
                "Drain",
                drainMember
            ).repeatable,
            transfer,
        ]
    }
}

extension Route {
    /// The request sets a target state, so a repetition changes nothing, with or without an idempotency key.
    fileprivate var repeatable: Route {
        var route = self
        route.headers.append("Idempotency-Key")
        return route
    }
}
