@testable import APICore
import Access
import ClusterState
import JSON
import LoopbackClient
import Synchronization
import Testing

/// Users, keys and tokens as a client sees them.
@Suite("Accounts")
struct AccountTests {
    @Test("a login gives tokens that are good until the logout, which closes its WebSockets")
    func login() async throws {
        try await TestNode.runWithUsers { node async throws in
            try await node.makeUser("ann", [.user])
            let login = try await node.logIn("ann")
            #expect(login.status == 200 && login.headers["cache-control"] == "no-store")
            #expect(login.json["token_type"]?.stringValue == "Bearer")
            #expect(login.json["user"]?["name"]?.stringValue == "ann")
            let token = try #require(login.json["access_token"]?.stringValue)
            let me = try await node.request("GET", "/api/v1/auth/me", key: token)
            #expect(me.json["credential"]?["kind"]?.stringValue == "login")
            let client = try await WebSocketClient.open(try await RawConnection.open(port: node.port), key: token)
            let other = try #require(try await node.logIn("ann").json["access_token"]?.stringValue)
            #expect(try await node.request("POST", "/api/v1/auth/logout", key: token).status == 204)
            #expect(try await node.request("GET", "/api/v1/auth/me", key: token).status == 401)
            #expect(await client.closeCode() == 4401)
            #expect(try await node.request("GET", "/api/v1/auth/me", key: other).status == 200)
        }
    }

    @Test("a node that is behind accepts a user and tokens that another node has just created")
    func laggingNode() async throws {
        try await TestNode.runWithUsers { node async throws in
            _ = try await node.newcomer("bob", .user)
            let before = node.cluster.state
            func fallBehind() { node.cluster.behaviour.withLock { $0.seen = before } }
            try await node.makeUser("ann", [.user])
            fallBehind()
            let login = try await node.logIn("ann")
            let token = try #require(login.json["access_token"]?.stringValue)
            fallBehind()
            #expect(try await node.request("GET", "/api/v1/auth/me", key: token).status == 200)
            fallBehind()
            _ = try await WebSocketClient.open(try await RawConnection.open(port: node.port), key: token)
            fallBehind()
            let body = #"{"refresh_token":"\#(try #require(login.json["refresh_token"]?.stringValue))"}"#
            #expect(try await node.request("POST", "/api/v1/auth/refresh", body: body, key: nil).status == 200)
        }
    }

    @Test("a refresh token gives new tokens")
    func refresh() async throws {
        try await TestNode.runWithUsers { node async throws in
            try await node.makeUser("ann", [.user])
            let refresh = try #require(try await node.logIn("ann").json["refresh_token"]?.stringValue)
            let body = #"{"refresh_token":"\#(refresh)"}"#
            let second = try await node.request("POST", "/api/v1/auth/refresh", body: body, key: nil)
            #expect(second.status == 200 && second.json["refresh_token"]?.stringValue != refresh)
            let token = try #require(second.json["access_token"]?.stringValue)
            #expect(try await node.request("GET", "/api/v1/auth/me", key: token).status == 200)
            let wrong = try await node.request(
                "POST", "/api/v1/auth/refresh", body: #"{"refresh_token":"x"}"#, key: nil)
            #expect(wrong.status == 401)
        }
    }

    @Test("a wrong password and an unknown name are refused alike, and a body has what it must and nothing else")
    func refusals() async throws {
        try await TestNode.runWithUsers { node async throws in
            try await node.makeUser("ann", [.user])
            let wrong = try await node.logIn("ann", password: "wrong horse battery")
            let unknown = try await node.logIn("bob")
            #expect(wrong.status == 401 && unknown.status == 401)
            #expect(wrong.json["detail"]?.stringValue == unknown.json["detail"]?.stringValue)
            for (body, fields) in [
                ("{}", ["name", "password"]), (#"{"name":"ann"}"#, ["password"]),
                (#"{"name":"ann","password":"p","role":"admin"}"#, ["role"]),
                (#"{"name":1,"password":null}"#, ["name", "password"]),
            ] {
                let reply = try await node.request("POST", "/api/v1/auth/login", body: body, key: nil)
                #expect(reply.status == 422 && reply.fields == fields, "\(body)")
            }
        }
    }

    @Test("what a change takes from a user is gone at once, its open WebSockets included")
    func demotion() async throws {
        try await TestNode.runWithUsers { node async throws in
            let token = try await node.newcomer("ann", .user)
            let client = try await WebSocketClient.open(try await RawConnection.open(port: node.port), key: token)
            let before = try await node.get("/api/v1/users/ann")
            let tag = try #require(before.headers["etag"])
            let path = "/api/v1/users/ann"
            let demoted = try await node.request("PATCH", path, ["If-Match": tag], body: #"{"roles":["viewer"]}"#)
            #expect(demoted.status == 200 && demoted.headers["etag"] != tag)
            #expect(try await node.request("POST", "/api/v1/tasks", body: "{}", key: token).status == 403)
            #expect(await client.closeCode() == 4401)
            let late = try await node.request("PATCH", path, ["If-Match": tag], body: #"{"roles":["admin"]}"#)
            #expect(late.status == 412 && late.problem == "precondition_failed")
            #expect(try await node.request("PATCH", path, body: #"{"disabled":true}"#).status == 200)
            #expect(try await node.request("GET", "/api/v1/tasks", key: token).status == 401)
            #expect(try await node.logIn("ann").status == 401)
            #expect(try await node.request("DELETE", path).status == 204)
            #expect(try await node.get(path).status == 404)
            let again = try await node.post("/api/v1/users", #"{"name":"ann","roles":["viewer"]}"#)
            #expect(again.status == 409, "nobody gets the name of somebody who was removed")
        }
    }

    @Test("the last administrator stays one")
    func lastAdministrator() async throws {
        try await TestNode.runWithUsers { node async throws in
            try await node.makeUser("ann", [.admin])
            let path = "/api/v1/users/ann"
            #expect(try await node.request("DELETE", path).status == 409)
            #expect(try await node.request("PATCH", path, body: #"{"disabled":true}"#).status == 409)
            try await node.makeUser("bob", [.admin])
            #expect(try await node.request("DELETE", path).status == 204)
        }
    }

    @Test("a key is shown once, can do what its scopes say, and ends when it is deleted")
    func keys() async throws {
        try await TestNode.runWithUsers { node async throws in
            let token = try await node.newcomer("ann", .user)
            let path = "/api/v1/auth/api-keys"
            let made = try await node.request(
                "POST", path, body: #"{"title":"ci","scopes":["task:read","account:use"],"lifetime_seconds":60}"#,
                key: token)
            #expect(made.status == 201 && made.headers["cache-control"] == "no-store")
            let key = try #require(made.json["key"]?.stringValue)
            let id = try #require(made.json["key_id"]?.stringValue)
            let list = try await node.request("GET", path, key: token)
            #expect(list.json["api_keys"]?.array?.map { $0["key_id"]?.stringValue } == [id] && !list.text.contains(key))
            #expect(try await node.request("GET", "/api/v1/tasks", key: key).status == 200)
            #expect(try await node.request("POST", "/api/v1/tasks", body: "{}", key: key).status == 403)
            #expect(
                try await node.request("POST", path, body: #"{"title":"more"}"#, key: key).status == 403,
                "a stolen key makes no others")
            #expect(try await node.request("DELETE", "\(path)/\(id)", key: token).status == 204)
            #expect(try await node.request("GET", "/api/v1/tasks", key: key).status == 401)
            let wide = try await node.request(
                "POST", path, body: #"{"title":"x","scopes":["cluster:admin"]}"#, key: token)
            #expect(wide.status == 422 && wide.fields == ["scopes"])
        }
    }

    @Test("nobody gives a role that may do more than they may, nor sets the password of somebody who has one")
    func escalation() async throws {
        try await TestNode.runWithUsers { node async throws in
            let admin = try await node.newcomer("ann", .admin)
            let made = try await node.request(
                "POST", "/api/v1/auth/api-keys", body: #"{"title":"hr","scopes":["user:admin","user:read"]}"#,
                key: admin)
            let key = try #require(made.json["key"]?.stringValue)
            for role in Role.allCases {
                let body = #"{"name":"eve","roles":["\#(role.rawValue)"]}"#
                #expect(try await node.request("POST", "/api/v1/users", body: body, key: key).status == 403, "\(role)")
            }
            let password = #"{"password":"\#(TestNode.password)!"}"#
            #expect(try await node.request("PATCH", "/api/v1/users/ann", body: password, key: key).status == 403)
            #expect(try await node.request("DELETE", "/api/v1/users/ann", key: key).status == 403)
            #expect(try await node.logIn("ann").status == 200)
        }
    }

    @Test("an administrator's key, once stolen, becomes no login; with the operator's key the same is done")
    func keyToLogin() async throws {
        try await TestNode.runWithUsers { node async throws in
            let admin = try await node.newcomer("ann", .admin)
            let made = try await node.request("POST", "/api/v1/auth/api-keys", body: #"{"title":"k"}"#, key: admin)
            let key = try #require(made.json["key"]?.stringValue)
            let password = #""password":"\#(TestNode.password)!""#
            for (method, path, body) in [
                ("PATCH", "/api/v1/users/ann", "{\(password)}"),
                ("POST", "/api/v1/users", #"{"name":"eve","roles":["viewer"],\#(password)}"#),
                ("POST", "/api/v1/users", #"{"name":"eve","roles":["admin"]}"#),
            ] {
                #expect(try await node.request(method, path, body: body, key: key).status == 403, "\(body)")
                #expect(try await node.request(method, path, body: body).status != 403, "\(body)")
            }
            let harmless = #"{"name":"bob","roles":["viewer"]}"#
            #expect(try await node.request("POST", "/api/v1/users", body: harmless, key: key).status == 201)
        }
    }

    @Test("a login of long ago, which a thief may have refreshed, makes no key and gives no role or password")
    func oldLogin() async throws {
        try await TestNode.runWithUsers(logins: { $0.freshLoginSeconds = 0 }) { node async throws in
            let ann = try await node.newcomer("ann", .admin)
            try await node.makeUser("bob", [.viewer])
            let password = #""password":"\#(TestNode.password)!""#
            for (method, path, body) in [
                ("POST", "auth/api-keys", #"{"title":"k"}"#), ("PATCH", "users/bob", #"{"roles":["user"]}"#),
                ("PATCH", "users/bob", "{\(password)}"), ("POST", "users", #"{"name":"eve","roles":["viewer"]}"#),
            ] {
                let reply = try await node.request(method, "/api/v1/\(path)", body: body, key: ann)
                #expect(reply.status == 401 && reply.problem == "login_too_old", "\(body): \(reply.text)")
                #expect(reply.headers["www-authenticate"]?.contains("insufficient_user_authentication") == true)
            }
            let harmless = #"{"display_name":"Bob"}"#
            #expect(try await node.request("PATCH", "/api/v1/users/bob", body: harmless, key: ann).status == 200)
            #expect(try await node.request("GET", "/api/v1/users/eve", key: ann).status == 404)
        }
    }

    @Test("a ticket opens one WebSocket, for a browser that can send no header")
    func tickets() async throws {
        try await TestNode.runWithUsers { node async throws in
            let token = try await node.newcomer("ann", .viewer)
            let reply = try await node.request("POST", "/api/v1/auth/ws-ticket", key: token)
            let path = "/api/v1/ws?ticket=\(try #require(reply.json["ticket"]?.stringValue))"
            let client = try await WebSocketClient.open(
                try await RawConnection.open(port: node.port), path: path, key: nil)
            #expect(try await client.subscribe("tasks")["type"]?.stringValue == "subscribed")
            for bad in [path, "/api/v1/ws?ticket=x", "/api/v1/ws"] {
                #expect(try await node.request("GET", bad, WebSocketClient.handshake, key: nil).status == 401)
            }
        }
    }

    @Test("one changes one's own password with the old one, and logs in anew")
    func ownPassword() async throws {
        try await TestNode.runWithUsers { node async throws in
            let token = try await node.newcomer("ann", .viewer)
            func change(from old: String) async throws -> HTTPReply {
                let body = #"{"old_password":"\#(old)","password":"another horse battery"}"#
                return try await node.request("PATCH", "/api/v1/auth/me", body: body, key: token)
            }
            #expect(try await change(from: "wrong horse battery").fields == ["old_password"])
            #expect(try await change(from: TestNode.password).status == 204)
            #expect(try await node.request("GET", "/api/v1/auth/me", key: token).status == 401)
            #expect(try await node.logIn("ann").status == 401)
            #expect(try await node.logIn("ann", password: "another horse battery").status == 200)
        }
    }

    @Test("every write has its record, with who, what, on what and what came of it; none has a secret")
    func auditedWrites() async throws {
        try await TestNode.runWithUsers { node async throws in
            let token = try await node.newcomer("ann", .user)
            let body = #"{"title":"t","task_type":"code_analysis","target":"."}"#
            let headers = ["X-Request-Id": "r-1", "Idempotency-Key": "k"]
            let task = try await node.request("POST", "/api/v1/tasks", headers, body: body, key: token)
            let id = try #require(task.json["task_id"]?.stringValue)
            _ = try await node.request("POST", "/api/v1/tasks", headers, body: body, key: token)
            _ = try await node.request("POST", "/api/v1/tasks/\(id)/execute", key: token)
            let records = node.auditRecords.filter { $0["action"]?.stringValue?.hasPrefix("task.") == true }
            let names = ["actor", "action", "resource", "result", "address"]
            #expect(
                records.map { record in names.map { record[$0]?.stringValue ?? "" } } == [
                    ["ann", "task.create", "task/\(id)", "done", "127.0.0.1"],
                    ["ann", "task.create", "task/\(id)", "done", "127.0.0.1"],
                    ["ann", "task.execute", "task/\(id)", "failed", "127.0.0.1"],
                ])
            #expect(records.first?["request_id"]?.stringValue == "r-1")
            let all = node.cluster.state.auditRecords(from: 1, limit: 1000).map(\.record.line).joined()
            #expect(all.contains("user.create") && all.contains("auth.login"))
            #expect(!all.contains(TestNode.password) && !all.contains(token))
        }
    }

    @Test("who is turned away is in the audit chain, with what was tried")
    func auditedRefusals() async throws {
        try await TestNode.runWithUsers { node async throws in
            let token = try await node.newcomer("ann", .viewer)
            #expect(try await node.request("POST", "/api/v1/tasks", body: "{}", key: token).status == 403)
            #expect(try await node.request("GET", "/api/v1/tasks", key: "stolen").status == 401)
            #expect(try await node.request("GET", "/api/v1/tasks", key: nil).status == 401)
            node.trail.start()
            await node.trail.stop()
            let refused = node.auditRecords.filter { $0["result"]?.stringValue == "refused" }
            #expect(
                Set(refused.map { "\($0["actor"]?.stringValue ?? "") \($0["action"]?.stringValue ?? "")" })
                    == ["ann task.create", "(unknown) auth.authenticate"])
        }
    }

    @Test("who guesses keys is held up, leaves one record whatever the path, and keeps nobody from logging in")
    func guessedKeys() async throws {
        try await TestNode.runWithUsers(configure: { $0.rates.logins = 3 }) { node async throws in
            for (path, status) in [("tasks", 401), ("users", 401), ("agents", 401), ("tasks", 429)] {
                #expect(try await node.request("GET", "/api/v1/\(path)", key: "guessed").status == status)
            }
            #expect(try await node.request("GET", "/api/v1/tasks").status == 200)
            #expect(try await node.request("POST", "/api/v1/auth/login", body: "{}", key: nil).status == 422)
            node.trail.start()
            await node.trail.stop()
            let refused = node.auditRecords.filter { $0["result"]?.stringValue == "refused" }
            #expect(!refused.isEmpty && refused.allSatisfy { $0["resource"]?.stringValue == "" })
        }
    }

    @Test("the audit chain is read newest first, filtered and page by page, by those who may")
    func auditList() async throws {
        try await TestNode.runWithUsers { node async throws in
            let token = try await node.newcomer("ann", .user)
            for name in ["bob", "eve", "joe"] { try await node.makeUser(name, [.viewer]) }
            #expect(try await node.request("GET", "/api/v1/audit", key: token).status == 403)
            var path: String? = "/api/v1/audit?actor=operator&action=user.create&result=done&limit=2"
            var resources: [String] = []
            while let next = path {
                let page = try await node.get(next)
                let records = try #require(page.json["records"]?.array)
                #expect(records.count <= 2 && records.allSatisfy { $0["occurred_at"]?.stringValue != nil })
                resources += records.compactMap { $0["resource"]?.stringValue }
                path = page.headers["link"].map { String($0.dropFirst().prefix { $0 != ">" }) }
            }
            #expect(resources == ["user/joe", "user/eve", "user/bob", "user/ann"])
            for bad in ["result=good", "cursor=x", "limit=0", "occurred_after=now", "who=ann"] {
                #expect(try await node.get("/api/v1/audit?\(bad)").status == 400, "\(bad)")
            }
        }
    }
}
