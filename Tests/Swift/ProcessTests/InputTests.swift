import Foundation
import JSON
import LoopbackClient
import LoopbackServer
import Programs
import TestSupport
import Testing

extension ProcessTests {
    @Test("an upload outlives the node that received it, and a git task resumes at the same commit on another node")
    func inputsSurviveNodes() async throws {
        let (folder, port) = (try TemporaryFolder(), try TestPort.next())
        @discardableResult func shell(_ script: String) async throws -> String {
            try await Script.run(["/bin/bash", "-ec", "cd \(folder.path); \(script)"]).trimmingCharacters(in: .newlines)
        }
        let commit = "git add .; git -c user.name=t -c user.email=t@example.org commit -qm change"
        let first = try await shell("git init -q; echo 'eval(a)' >a.py; \(commit); git rev-parse HEAD")
        let settings = ["AMAS_EGRESS_ALLOW_PRIVATE": "127.0.0.1/32", "AMAS_EGRESS_ALLOW_HTTP": "true"]
        try await ClusterProcesses.run(environment: settings) { cluster in
            func call(_ method: String, _ path: String, _ body: String? = nil) async throws -> HTTPReply {
                let key = path.hasPrefix("/tasks") && method == "POST" ? ["Idempotency-Key": UUID().uuidString] : [:]
                return try await cluster.request(cluster.balancerPort, method, "/api/v1" + path, key, body: body)
            }
            func submit(_ members: String) async throws -> String {
                let reply = try await call("POST", "/tasks", #"{"title":"t","task_type":"security_scan",\#(members)}"#)
                return try #require(reply.json["task_id"]?.stringValue, "\(reply.text)")
            }
            func task(_ id: String, once status: String) async throws -> JSONValue {
                try await until("\(id) is \(status)") {
                    try await call("GET", "/tasks/\(id)").json["status"] == .string(status)
                }
                return try await call("GET", "/tasks/\(id)").json
            }

            let source =
                String(repeating: "#" + String(repeating: " text", count: 20) + "\n", count: 15_000) + "eval(a)\n"
            try await until("the file store is ready") { try await call("GET", "/uploads").status == 200 }
            let upload = try await call("POST", "/uploads?name=app.py", source)
            try #require(upload.status == 201, "\(upload.text)")
            var receiver = ""
            for node in cluster.nodes where try await cluster.metric("amas_upload_bytes_total", at: node.port) != 0 {
                receiver = node.name
            }
            try await cluster.kill(receiver, "KILL")
            let target = #""target":"upload:\#(try #require(upload.json["upload_id"]?.stringValue))""#
            let scanned = try await task(submit(target), once: "completed")
            #expect(scanned["agent_results"]?["security_expert"]?["findings"]?[0]?["location"]?["line"] == 15_001)
            try await cluster.start(receiver, environment: settings)
            try await cluster.waitUntilReady()

            try await PythonProgram.serve("git_server.py", port: port, ["\(port)", folder.path]) {
                let plan = """
                    {"steps":[{"id":"one","agent":"security_expert"},
                    {"id":"two","agent":"security_expert","needs":["one"],"requires_approval":true}]}
                    """
                let id = try await submit(#""target":"git+http://127.0.0.1:\#(port)/held/.git","plan":\#(plan)"#)
                _ = try await task(id, once: "waiting_approval")
                try await shell("echo 'eval(b)' >b.py; \(commit); touch hold")
                #expect(try await call("POST", "/tasks/\(id)/approve", "{}").status < 300)
                try await until("git is fetching") { folder.files.contains("waiting") }
                let node = try #require(
                    try await task(id, once: "executing")["execution_metadata"]?["node"]?.stringValue)
                try await cluster.kill(node, "KILL")
                try await shell("rm hold")
                let done = try await task(id, once: "completed")
                #expect(done["execution_metadata"]?["node"] != .string(node))
                #expect(done["agent_results"]?["two"]?["summary"]?.stringValue?.contains(first) == true)
                #expect(done["agent_results"]?["two"]?["findings"]?.arrayValue?.count == 1)
                // The restart removes what the killed node had fetched.
                try await cluster.start(node, environment: settings)
                try await cluster.waitUntilReady()
            }

            let held = try await submit(target + #","auto_execute":false"#)
            try await cluster.killDatabase()
            #expect(try await call("POST", "/uploads?name=a", "a").status == 503)
            #expect(try await call("POST", "/tasks/\(held)/execute", "{}").status < 300)
            try await cluster.startAgain()
            _ = try await task(held, once: "completed")
        }
    }
}
