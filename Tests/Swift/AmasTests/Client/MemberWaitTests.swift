import LoopbackServer
import Testing

@Suite("Waiting for a change of the members")
struct MemberWaitTests {
    @Test("a node that has not heard of the change is not taken to say that it is done")
    func laggingNode() async throws {
        let answers = [
            ("0.10", #"{"member_ids":[6],"done":false}"#), ("0.9", #"{"changing":[]}"#), ("0.10", #"{"changing":[6]}"#),
            ("0.12", #"{"changing":[]}"#),
        ]
        let asked = Journal<String>()
        let balancer = try LoopbackServer { connection, request in
            let (index, body) = answers[min(asked.events.count, answers.count - 1)]
            asked.add(request.method)
            try connection.respondAsAPI(200, headers: ["X-Amas-Index: \(index)"], body)
            return .keep
        }
        defer { balancer.stop() }
        let outcome = try await Binary.run("cluster", "remove", "6", "--url", "http://127.0.0.1:\(balancer.port)")
        #expect(outcome.code == 0, "\(outcome)")
        #expect(asked.events == ["DELETE", "GET", "GET", "GET"])
    }
}
