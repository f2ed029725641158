import Foundation
import Programs
import Testing

/// Programs that use official clients as they are.
extension ProcessTests {
    @Test("official clients of OpenAI, WebSockets and JSON Web Tokens work with a cluster as with any service")
    func officialClients() async throws {
        let python = ClusterProcesses.project + "/.build/python/tests/bin/python"
        try #require(FileManager.default.isExecutableFile(atPath: python), "./cluster/test installs the clients")
        func run(_ client: String, _ arguments: String...) async throws {
            let path = ClusterProcesses.project + "/Tests/Swift/ProcessTests/Clients/\(client).py"
            #expect(try await Script.run([python, path] + arguments) == "passed\n")
        }
        try await StandIn.run { providers in
            try await ClusterProcesses.run(environment: providers.environment(["openai", "groq"])) { cluster in
                let urls = cluster.ports.map { "127.0.0.1:\($0)" }
                try await cluster.makeUser("ann", roles: ["viewer"])
                let token = try await cluster.logIn("ann")
                try await run("openai_client", "http://127.0.0.1:\(cluster.balancerPort)/v1", cluster.token, "groq")
                try await run("websocket_client", cluster.token, urls[0], urls[1], urls[2])
                // Not the node that has signed it.
                try await run("token_client", "http://\(urls[1])", token, "ann")
            }
        }
    }
}
