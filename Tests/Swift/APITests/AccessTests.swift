import Access
import HTTPTypes
import JSON
import LoopbackClient
import Testing

@testable import APICore

/// Every route and every channel against every role, from the table that the router is made of.
@Suite("Access")
struct AccessTests {
    static let open: Set = [
        "/", "/livez", "/readyz", "/startupz", "/api/v1/health", "/api/v1/ready", "/api/v1/auth/login",
        "/api/v1/auth/refresh", "/.well-known/jwks.json", "/api/v1/auth/methods", "/api/v1/auth/session",
        "/api/v1/auth/session/refresh", "/ui", "/ui/", "/ui/{path*}", "/api/v1/integrations/webhooks/{platform}",
    ]

    /// What `Role` must say, written down a second time: the product's own table cannot judge itself.
    private static func permissions(of role: Role) -> Set<Permission> {
        switch role {
        case .viewer: [.readTasks, .readAgents, .readAnalytics, .readProviders, .useAccount, .readContract]
        case .user, .analyst:
            [
                .readTasks, .readAgents, .readAnalytics, .readProviders, .useAccount, .readContract,
                .createTasks, .executeTasks, .cancelTasks, .deleteTasks, .useProviders, .useSecrets, .writeSecrets,
            ]
        case .manager:
            [
                .readTasks, .readAgents, .readAnalytics, .readProviders, .useAccount, .readContract,
                .createTasks, .executeTasks, .cancelTasks, .deleteTasks, .useProviders, .changeAgents, .approveSteps,
                .useSecrets, .writeSecrets, .readIntegrations, .useIntegrations, .changeIntegrations, .workQueues,
            ]
        case .admin:
            [
                .readTasks, .readAgents, .readAnalytics, .readProviders, .useAccount, .readContract,
                .createTasks, .executeTasks, .cancelTasks, .deleteTasks, .useProviders, .changeAgents, .approveSteps,
                .changeProviders, .readUsers, .changeUsers, .readAudit, .monitorSystem, .readCluster, .changeCluster,
                .backUp, .useSecrets, .writeSecrets, .changeSecrets, .readIntegrations, .useIntegrations,
                .changeIntegrations, .workQueues,
            ]
        case .clusterAdmin: [.readCluster, .changeCluster, .monitorSystem, .useAccount, .readContract]
        }
    }

    /// Who may do with the tasks of others what they may do with their own.
    private static let reachingAllTasks: Set<Role> = [.analyst, .manager, .admin]

    /// One that could be asked for.
    private static func path(of route: Route, task: String) -> String {
        route.path.split(separator: "/", omittingEmptySubsequences: false)
            .map { $0 == "{task_id}" ? task : $0.hasPrefix("{") ? "x" : String($0) }.joined(separator: "/")
    }

    private static func ask(
        _ route: Route, _ node: TestNode, task: String = "task_x", key: String?
    ) async throws -> HTTPReply {
        let body = route.method == .post || route.method == .patch ? "{}" : nil
        return try await node.request(
            route.method.rawValue, path(of: route, task: task), ["Origin": "http://localhost"], body: body, key: key)
    }

    @Test("exactly the routes that the contract calls open are open")
    func openRoutes() async throws {
        try await TestNode.run { node async throws in
            #expect(node.server.routes.count > 50)
            #expect(Set(node.server.routes.filter { $0.access.permissions.isEmpty }.map(\.path)) == Self.open)
            for route in node.server.routes {
                let reply = try await Self.ask(route, node, key: nil)
                if Self.open.contains(route.path) {
                    #expect(reply.status != 401 && reply.status != 403, "\(route.operation)")
                } else {
                    #expect(reply.status == 401 && reply.problem == "unauthenticated", "\(route.operation)")
                    #expect(reply.headers["www-authenticate"] == "Bearer")
                }
            }
        }
    }

    @Test("whatever does something to a task asks whose it is")
    func taskRoutes() async throws {
        try await TestNode.run { node async throws in
            for route in node.server.routes where route.path.contains("{task_id}") && route.method != .get {
                guard case .needsForTask = route.access else {
                    Issue.record("\(route.operation) would let everybody")
                    continue
                }
            }
        }
    }

    @Test("each route lets in whom the roles say, to their own tasks and to those of others", arguments: Role.allCases)
    func matrix(role: Role) async throws {
        try await TestNode.runWithUsers { node async throws in
            let key = try await node.newcomer("caller", role)
            // What ends the login comes last.
            let routes = node.server.routes.filter { $0.operation != "log_out" }
            let last = node.server.routes.filter { $0.operation == "log_out" }
            #expect(last.count == 1)
            for (number, route) in (routes + last).enumerated() {
                let permissions = route.access.permissions
                let isAllowed = permissions.isEmpty || !Self.permissions(of: role).isDisjoint(with: permissions)
                for (creator, isOwn) in [("caller", true), ("somebody", false)] {
                    if !isOwn, !route.path.contains("{task_id}") { continue }
                    let task = "task_\(number)_\(creator)"
                    node.cluster.submit(task, by: creator)
                    let reply = try await Self.ask(route, node, task: task, key: key)
                    var isExpected = isAllowed
                    if case .needsForTask = route.access {
                        isExpected = isAllowed && (isOwn || Self.reachingAllTasks.contains(role))
                    }
                    if ["export_task", "export_directory", "export_directory_pack"].contains(route.operation) {
                        isExpected = isExpected && Self.permissions(of: role).contains(.workQueues)
                    }
                    if route.operation == "read_stream" {
                        // A stream is content, which needs the right to control or approve its task.
                        let controls = !Self.permissions(of: role).isDisjoint(with: [
                            .executeTasks, .cancelTasks, .approveSteps,
                        ])
                        isExpected = controls && (isOwn || Self.reachingAllTasks.contains(role))
                    }
                    #expect((reply.status == 403) == !isExpected, "\(route.operation) \(creator): \(reply.text)")
                    #expect(reply.status != 401 || permissions.isEmpty, "\(route.operation)")
                }
            }
        }
    }

    @Test("each channel shows itself to whom the roles say", arguments: Role.allCases)
    func channels(role: Role) async throws {
        try await TestNode.runWithUsers { node async throws in
            let key = try await node.newcomer("caller", role)
            node.cluster.submit("task_1", by: "somebody")
            let connection = try await RawConnection.open(port: node.port)
            let client = try await WebSocketClient.open(connection, key: key)
            for (channel, permission) in [
                ("task:task_1", Permission.readTasks), ("tasks", .readTasks), ("agents", .readTasks),
                ("providers", .readProviders), ("cluster", .readCluster),
            ] {
                let answer = try await client.subscribe(channel)
                let isAllowed = Self.permissions(of: role).contains(permission)
                #expect((answer["type"]?.stringValue == "subscribed") == isAllowed, "\(channel)")
                #expect((answer["code"]?.stringValue == "forbidden") == !isAllowed, "\(channel)")
            }
        }
    }

    @Test("whoever administers users can end a key that has got about, and is told none")
    func leakedKey() async throws {
        try await TestNode.runWithUsers { node async throws in
            let ann = try await node.newcomer("ann", .user)
            let made = try await node.request("POST", "/api/v1/auth/api-keys", body: #"{"title":"ci"}"#, key: ann)
            let key = try #require(made.json["key"]?.stringValue)
            let id = try #require(key.split(separator: "_").dropFirst().first)
            let keys = "/api/v1/users/ann/api-keys"
            let list = try await node.get(keys)
            #expect(list.json["api_keys"]?.array?.first?["key_id"]?.stringValue == String(id))
            #expect(!list.text.contains(key))
            // It is a key of Ann's, and of nobody else.
            _ = try await node.newcomer("bob", .user)
            #expect(try await node.request("DELETE", "/api/v1/users/bob/api-keys/\(id)").status == 404)
            #expect(try await node.request("GET", "/api/v1/auth/me", key: key).status == 200)
            #expect(try await node.request("DELETE", "\(keys)/\(id)").status == 204)
            #expect(try await node.request("GET", "/api/v1/auth/me", key: key).status == 401)
            #expect(try await node.request("GET", "/api/v1/auth/me", key: ann).status == 200)
            #expect(try await node.get("/api/v1/users/nobody/api-keys").status == 404)
            let records = node.auditRecords.filter {
                $0["resource"]?.stringValue == "key/\(id)" && $0["result"]?.stringValue == "done"
            }
            #expect(records.map { $0["action"]?.stringValue } == ["api_key.create", "user_api_key.delete"])
            #expect(records.first?["actor"]?.stringValue == "ann")
        }
    }

    @Test("among one's own keys is nobody else's: nobody sees or deletes it there, whatever their role")
    func foreignKeys() async throws {
        try await TestNode.runWithUsers { node async throws in
            let path = "/api/v1/auth/api-keys"
            let ann = try await node.newcomer("ann", .viewer)
            let made = try await node.request("POST", path, body: #"{"title":"ci"}"#, key: ann)
            let id = try #require(made.json["key_id"]?.stringValue)
            for role in Role.allCases {
                let other = try await node.newcomer("other-\(role.rawValue.filter { $0 != "_" })", role)
                #expect(try await node.request("GET", path, key: other).json["api_keys"]?.array?.isEmpty == true)
                #expect(try await node.request("DELETE", "\(path)/\(id)", key: other).status == 404, "\(role)")
            }
            #expect(try await node.request("GET", path, key: ann).json["api_keys"]?.array?.count == 1)
            #expect(try await node.request("DELETE", "\(path)/\(id)", key: ann).status == 204)
        }
    }

    @Test("a notification is its reader's business: nobody else sees it or marks it, whatever their role")
    func foreignNotifications() async throws {
        try await StoredNode.run { setting in
            let (node, path) = (setting.node, "/api/v1/notifications")
            node.accounts.start()
            let (ann, eve) = (try await node.newcomer("ann", .user), try await node.newcomer("eve", .admin))
            await node.accounts.stop()
            setting.cluster.submit("task_1", by: "ann")
            setting.end("task_1")
            try await setting.project()
            let own = try await node.request("GET", path, key: ann).json["notifications"]?.array
            let id = try #require(own?.first?["notification_id"]?.stringValue)
            #expect(own?.count == 1)
            #expect(try await node.request("GET", path, key: eve).json["notifications"]?.array?.isEmpty == true)
            #expect(try await node.request("POST", "\(path)/\(id)/read", key: eve).status == 404)
            let unread = try await node.request("GET", "\(path)?unread=true", key: ann)
            #expect(unread.json["notifications"]?.array?.count == 1)
            #expect(try await node.request("POST", "\(path)/\(id)/read", key: ann).status == 204)
        }
    }

    @Test("only the very key opens")
    func keys() async throws {
        try await TestNode.run { node async throws in
            for bad in ["x", TestNode.key + "x", String(TestNode.key.dropLast()), TestNode.key.uppercased()] {
                #expect(try await node.request("GET", "/metrics", key: bad).status == 401)
            }
            for header in ["Basic \(TestNode.key)", TestNode.key, "Bearer", "Bearer  "] {
                #expect(try await node.request("GET", "/metrics", ["Authorization": header], key: nil).status == 401)
            }
            #expect(
                try await node.request("GET", "/metrics", ["Authorization": "bearer \(TestNode.key)"], key: nil).status
                    == 200)
        }
    }

    @Test("a caller without the permission is told which one is missing")
    func permissions() async throws {
        try await TestNode.runWithUsers { node async throws in
            let key = try await node.newcomer("reader", .viewer)
            #expect(try await node.request("GET", "/api/v1/tasks", key: key).status == 200)
            let refused = try await node.request("POST", "/api/v1/tasks", body: "{}", key: key)
            #expect(refused.status == 403 && refused.problem == "forbidden")
            #expect(refused.json["detail"]?.stringValue?.contains("task:create") == true)
        }
    }

    @Test("an idempotency key opens nobody else's task")
    func repeatedByAnother() async throws {
        try await TestNode.runWithUsers { node async throws in
            let (ann, bob) = (try await node.newcomer("ann", .user), try await node.newcomer("bob", .user))
            node.cluster.submit("task_1", by: "ann")
            let path = "/api/v1/tasks/task_1/cancel"
            for (key, status) in [(bob, 403), (ann, 202), (bob, 403), (ann, 202)] {
                #expect(try await node.request("POST", path, ["Idempotency-Key": "k"], key: key).status == status)
            }
            let own = #"{"title":"t","task_type":"code_analysis","target":"."}"#
            var ids: Set<String> = []
            for key in [ann, bob, ann] {
                let reply = try await node.request(
                    "POST", "/api/v1/tasks", ["Idempotency-Key": "k"], body: own, key: key)
                #expect(reply.status == 201)
                ids.insert(reply.json["task_id"]?.stringValue ?? "")
            }
            #expect(ids.count == 2)
        }
    }
}
