import Access
import ClusterState
import FoundationEssentials
import HTTPTypes
import JSON
import LoopbackClient
import Synchronization
import Testing

@testable import APICore

@Suite("Pages")
struct PageTests {
    @Test("probes and health tell the node's state")
    func probes() async throws {
        try await TestNode.run { node async throws in
            for path in ["/livez", "/startupz", "/readyz", "/api/v1/ready"] {
                #expect(try await node.get(path).status == 200)
            }
            node.cluster.behaviour.withLock { $0.unreadyReason = "no contact with a leader" }
            for path in ["/readyz", "/api/v1/ready"] {
                let reply = try await node.get(path)
                #expect(reply.status == 503 && reply.json["detail"]?.stringValue == "no contact with a leader")
            }
            #expect(try await node.get("/livez").status == 200)
            let health = try await node.get("/api/v1/health")
            #expect(health.status == 200 && health.json["status"]?.stringValue == "degraded")
            #expect(health.json["components"]?.array?.first?["name"]?.stringValue == "cluster")
        }
    }

    @Test("the cluster page names the leader as it names the members")
    func cluster() async throws {
        try await TestNode.run { node async throws in
            let reply = try await node.get("/api/v1/cluster")
            #expect(reply.json["leader"]?.stringValue == "n1" && reply.json["cluster_id"]?.stringValue == "test")
            #expect(reply.json["members"]?.array?.map { $0["name"]?.stringValue } == ["n1"])
            #expect(reply.json["has_quorum"]?.bool == true && reply.json["failure_tolerance"]?.integer == 0)
            #expect(reply.json["state_hash"]?.stringValue == "\(node.cluster.state.hash)")
        }
    }

    @Test("metrics are Prometheus text, or OpenMetrics for those who ask, and count requests by route")
    func metrics() async throws {
        try await TestNode.run { node async throws in
            _ = try await node.get("/api/v1/tasks/task_1")
            for path in ["/metrics", "/api/v1/system/metrics"] {
                let reply = try await node.get(path)
                #expect(reply.headers["content-type"]?.hasPrefix("text/plain") == true)
                #expect(
                    reply.text.contains(
                        #"http_server_request_duration_seconds_count{http_request_method="GET",http_route="/api/v1/tasks/{task_id}",http_response_status_code="404",amas_request_class="immediate"} 1"#
                    ))
            }
            let open = try await node.get("/metrics", ["Accept": "application/openmetrics-text; version=1.0.0"])
            #expect(open.headers["content-type"]?.hasPrefix("application/openmetrics-text") == true)
            #expect(open.text.hasSuffix("# EOF\n"))
        }
    }

    @Test(
        "the OpenAPI document has exactly the routes that are served, each with its permission, and no broken reference"
    )
    func openAPI() async throws {
        try await TestNode.run { node async throws in
            let reply = try await node.get("/openapi.json")
            #expect(
                reply.json["openapi"]?.stringValue == "3.1.0" && reply.json["info"]?["version"]?.stringValue == "1.2.3")
            guard case .object(let paths)? = reply.json["paths"]?.value,
                let components = reply.json["components"]
            else {
                Issue.record("the document has no paths or no components")
                return
            }
            var identifiers: [String] = []
            var documented: Set<String> = []
            for path in paths {
                guard case .object(let operations) = path.value.value else { continue }
                for operation in operations {
                    identifiers.append(operation.value["operationId"]?.stringValue ?? "")
                    let isOpen = AccessTests.open.contains { $0.replacing("*}", with: "}") == path.name }
                    #expect((operation.value["x-permission"] == nil) == isOpen, "\(path.name)")
                    documented.insert("\(operation.name.uppercased()) \(path.name)")
                }
            }
            #expect(Set(identifiers).count == identifiers.count)
            // The router's own table: `{model*}` is `{model}` in OpenAPI.
            let served = node.server.routes.map { "\($0.method.rawValue) \($0.path.replacing("*}", with: "}"))" }
            #expect(documented == Set(served))
            var rest = reply.text[...]
            while let range = rest.firstRange(of: "#/components/") {
                let place = rest[range.upperBound...].prefix { $0 != "\"" }.split(separator: "/").map(String.init)
                #expect(components[place[0]]?[place[1]] != nil, "\(place)")
                rest = rest[range.upperBound...]
            }
        }
    }

    @Test("a person with a browser gets a page that loads nothing from elsewhere")
    func frontPage() async throws {
        try await TestNode.run { node async throws in
            let page = try await node.request("GET", "/", key: nil)
            #expect(page.status == 200 && page.headers["content-type"] == "text/html; charset=utf-8")
            #expect(page.headers["content-security-policy"]?.hasPrefix("default-src 'none'") == true)
            #expect(page.text.contains("1.2.3") && page.text.contains("/api/v1/health"))
        }
    }

    @Test("the contract can be read as a page, with the key that the document needs: every route, and no script")
    func contractPage() async throws {
        try await TestNode.run { node async throws in
            #expect(try await node.request("GET", "/docs", key: nil).status == 401)
            let page = try await node.get("/docs")
            #expect(page.status == 200 && page.headers["content-type"] == "text/html; charset=utf-8")
            let policy = try #require(page.headers["content-security-policy"])
            #expect(policy.hasPrefix("default-src 'none'") && !policy.contains("script-src"))
            #expect(!page.text.contains("<script"))
            for route in node.server.routes {
                let title = "<h3>\(route.method.rawValue) \(route.path.replacing("*}", with: "}"))</h3>"
                #expect(page.text.contains(title), "\(route.operation)")
            }
            for (name, _) in node.server.contract.schemas { #expect(page.text.contains("<h3 id=\"\(name)\">"), "\(name)") }
        }
    }

    @Test("a browser asks a person for the key, and gets the contract with it and nothing else")
    func contractInBrowser() async throws {
        try await TestNode.runWithUsers { node async throws in
            let token = try await node.newcomer("ann", .viewer)
            func open(_ path: String, _ password: String?) async throws -> HTTPReply {
                var headers = ["Accept": "text/html,application/xhtml+xml;q=0.9"]
                if let password {
                    headers["Authorization"] = "Basic \(Data("ann:\(password)".utf8).base64EncodedString())"
                }
                return try await node.request("GET", path, headers, key: nil)
            }
            for path in ["/docs", "/openapi.json"] {
                let asked = try await open(path, nil)
                #expect(asked.status == 401 && asked.headers["www-authenticate"]?.hasPrefix("Basic ") == true)
                #expect(try await open(path, TestNode.password).status == 401)
                #expect(try await open(path, token).status == 200)
            }
            // The browser sends it there, too, whoever's page has it ask.
            for path in ["/api/v1/tasks", "/api/v1/auth/me", "/metrics", "/api/v1/ws"] {
                let refused = try await open(path, token)
                #expect(refused.status == 401 && refused.headers["www-authenticate"] == "Bearer", "\(path)")
            }
        }
    }

    @Test("a port that is taken fails the start, and the server can still be stopped")
    func takenPort() async throws {
        try await TestNode.run { node async throws in
            await #expect(throws: (any Error).self) {
                try await TestNode.run(configure: { $0.port = node.port }) { _ async throws in }
            }
        }
    }
}
