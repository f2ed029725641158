import Access
import HTTPTypes

extension Handlers {
    /// Every route there is: the router, the OpenAPI document and the tests read these lines.
    func routes() -> [Route] {
        let all = probes + tasks + decisions + deadLetters + models + providers + agents + system + members + events
        return all + logins + users + audit + analytics + notifications + traces + backup + learning + findings
    }

    private var probes: [Route] {
        let notReady = Route.Response(503, "The check failed.", schema: "Problem")
        return [
            Route(
                method: .get, path: "/livez", access: .open, isProbe: true, operation: "livez",
                summary: "Liveness probe: fails if the process hangs and should be restarted.",
                responses: [.init(200, "The process is alive.", schema: "Status"), notReady],
                handler: live),
            Route(
                method: .get, path: "/startupz", access: .open, isProbe: true, operation: "startupz",
                summary: "Startup probe: succeeds once the log has been replayed.",
                responses: [.init(200, "The node has started.", schema: "Status"), notReady], handler: started),
            Route(
                method: .get, path: "/readyz", access: .open, isProbe: true, operation: "readyz",
                summary: "Readiness probe: whether a load balancer should send requests to this node.",
                responses: [.init(200, "The node is ready.", schema: "Status"), notReady], handler: ready),
            Route(
                method: .get, path: "/api/v1/ready", access: .open, isProbe: true, operation: "ready",
                summary: "Readiness probe: whether a load balancer should send requests to this node.",
                responses: [.init(200, "The node is ready.", schema: "Status"), notReady], handler: ready),
            Route(
                method: .get, path: "/api/v1/health", access: .open, isProbe: true, operation: "health",
                summary: "Get the health of each component.",
                responses: [.init(200, "The health report.", schema: "Health")], handler: health),
            Route(
                method: .get, path: "/", access: .open, operation: "front_page",
                summary: "Get the HTML status page.", responses: [.init(200, "The page.")],
                handler: frontPage),
        ]
    }

    private var tasks: [Route] {
        let task = { (status: Int, text: String) in Route.Response(status, text, schema: "Task") }
        return [
            Route(
                method: .post, path: "/api/v1/tasks", access: .needs(.createTasks), operation: "create_task",
                summary: "Create a task. It is accepted once a quorum has written it to disk.",
                headers: ["Idempotency-Key", "Prefer"],
                body: .json(schema: "NewTask", isOptional: false), responses: [task(201, "Accepted.")],
                handler: submitTask),
            Route(
                method: .get, path: "/api/v1/tasks", access: .needs(.readTasks), operation: "list_tasks",
                summary: "List tasks, newest first.", query: Self.listParameters, headers: ["X-Amas-Index"],
                responses: [.init(200, "One page of results.", schema: "TaskList")], handler: listTasks),
            Route(
                method: .get, path: "/api/v1/tasks/{task_id}", access: .needs(.readTasks), operation: "read_task",
                summary: "Get a task with its full result.", query: [.consistency],
                headers: ["X-Amas-Index", "Prefer", "If-None-Match"],
                responses: [task(200, "The task.")], handler: readTask),
            Route(
                method: .get, path: "/api/v1/tasks/{task_id}/progress", access: .needs(.readTasks),
                operation: "read_progress", summary: "Get a task's progress.", query: [.consistency],
                headers: ["X-Amas-Index"], responses: [.init(200, "The progress.", schema: "Progress")],
                handler: readProgress),
            Route(
                method: .post, path: "/api/v1/tasks/{task_id}/execute", access: .needsForTask(.executeTasks),
                operation: "execute_task",
                summary: "Start a held task, or rerun a finished one, including one that is only in PostgreSQL.",
                headers: ["Idempotency-Key"], body: .json(schema: "Nothing", isOptional: true),
                responses: [
                    task(202, "The task will run."),
                    .init(
                        409, "The task is running, or its data was not retained.", schema: "Problem"),
                ], handler: executeTask),
            Route(
                method: .post, path: "/api/v1/tasks/{task_id}/cancel", access: .needsForTask(.cancelTasks),
                operation: "cancel_task", summary: "Cancel a task. A result that commits first takes precedence.",
                headers: ["Idempotency-Key"], body: .json(schema: "Cancellation", isOptional: true),
                responses: [
                    task(202, "The task is being cancelled, or was cancelled."),
                    .init(409, "The task has already finished with another status.", schema: "Problem"),
                ], handler: cancelTask),
            Route(
                method: .delete, path: "/api/v1/tasks/{task_id}", access: .needsForTask(.deleteTasks),
                operation: "delete_task",
                summary: "Delete a finished task with its results, events and deliveries. Its audit records stay.",
                responses: [
                    .init(204, "The task is deleted."),
                    .init(409, "The task has not finished, or an unfinished task depends on it.", schema: "Problem"),
                ], handler: deleteTask),
        ]
    }

    private var decisions: [Route] {
        let task = "/api/v1/tasks/{task_id}"
        let decision = {
            (word: String, operation: String, summary: String, handler: @escaping Route.Handler) in
            Route(
                method: .post, path: "\(task)/\(word)", access: .needsForTask(.approveSteps),
                operation: operation, summary: summary, headers: ["Idempotency-Key"],
                body: .json(schema: "Decision", isOptional: true),
                responses: [
                    .init(202, "The decision is recorded.", schema: "Task"),
                    .init(409, "No step is awaiting approval.", schema: "Problem"),
                ], handler: handler)
        }
        return [
            taskEvents,
            decision(
                "approve", "approve_step", "Approve a step that is awaiting approval, so that it can start.",
                approveStep),
            decision("reject", "reject_step", "Reject a step that is awaiting approval, so that it fails.", rejectStep),
            Route(
                method: .get, path: "\(task)/executions", access: .needs(.readTasks), operation: "list_executions",
                summary: "List all step attempts of a task, with node, usage and provider calls.",
                query: PageRequest.parameters + [.consistency], headers: ["X-Amas-Index"],
                responses: [.init(200, "One page of results.", schema: "ExecutionList")], handler: listExecutions),
        ]
    }

    private var system: [Route] {
        let metrics = { (path: String, operation: String) in
            Route(
                method: .get, path: path, access: .needs(.monitorSystem), isProbe: true, operation: operation,
                summary: "Get metrics as Prometheus text or OpenMetrics, selected by the Accept header.",
                responses: [.init(200, "The metrics.")],
                handler: readMetrics)
        }
        return [
            metrics("/metrics", "metrics"), metrics("/api/v1/system/metrics", "system_metrics"),
            Route(
                method: .get, path: "/api/v1/cluster", access: .needs(.readCluster), isProbe: true,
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
            Route(
                method: .get, path: "/problems/{code}", access: .needs(.readContract), operation: "read_problem",
                summary: "Describe a problem type.", headers: ["If-None-Match"],
                responses: [.init(200, "The problem.", schema: "ProblemKind")], handler: readProblem),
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

    private var events: [Route] {
        SocketGate.paths.map { path in
            Route(
                method: .get, path: path, access: .needsOne(of: EventChannel.permissions),
                operation: path == "/ws" ? "socket" : "socket_v1",
                summary: "Subscribe to events over a WebSocket, and resume by offset on any node.",
                query: [
                    .init(
                        "ticket", "Ticket from POST /api/v1/auth/ws-ticket, for clients that cannot set headers.",
                        Schemas.string)
                ],
                responses: [
                    .init(101, "The WebSocket is open."),
                    .init(426, "The request is not a WebSocket handshake.", schema: "Problem"),
                ],
                handler: explainSocket)
        }
    }
}

extension Route {
    /// The request says how something shall be: under a key or without one a repetition changes nothing.
    fileprivate var repeatable: Route {
        var route = self
        route.headers.append("Idempotency-Key")
        return route
    }
}
