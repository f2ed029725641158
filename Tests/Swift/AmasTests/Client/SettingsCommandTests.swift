import LoopbackServer
import Testing

@Suite("amas cluster settings")
struct SettingsCommandTests {
    @Test(
        "asks where nothing is to be changed, and else sends what is",
        arguments: [
            ([], "GET /api/v1/cluster/settings "),
            (
                ["tasks_per_user=20", "type_limits.research=default"],
                #"PATCH /api/v1/cluster/settings {"tasks_per_user":20,"type_limits":{"research":null}}"#
            ),
        ])
    func request(_ changes: [String], _ expected: String) async throws {
        let seen = Journal<String>()
        let server = try LoopbackServer { connection, request in
            seen.add("\(request.method) \(request.target) \(request.text)")
            try connection.respondAsAPI(200, #"{"tasks_per_user":20,"type_limits":{"research":4}}"#)
            return .keep
        }
        defer { server.stop() }
        let outcome = try await Binary.run(["cluster", "settings"] + changes + ["--url", server.url("")])
        #expect(outcome.code == 0, "\(outcome)")
        #expect(seen.events == [expected])
        #expect(outcome.output.contains("type_limits.research  4"))
    }
}
