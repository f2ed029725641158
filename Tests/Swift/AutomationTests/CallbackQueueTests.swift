import JSON
import Testing

@testable import Automation

@Suite("Callback queues")
struct CallbackQueueTests {
    private func queue(_ url: String, of user: String) -> String {
        var delivery = Delivery(to: nil, action: "a", parameters: [:], marker: "m", source: "s", taskID: nil, now: 1)
        delivery.callback = Callback(url: url, secret: "", user: user)
        return delivery.queue
    }

    @Test("callbacks share a queue, and so a circuit breaker, only if their user and server are the same")
    func isolation() {
        let first = queue("https://ci.example.com/a", of: "ann")
        #expect(first == queue("https://ci.example.com/b", of: "ann"))
        #expect(first != queue("https://ci.example.com/a", of: "bob"))
        #expect(first != queue("https://other.example.com/a", of: "ann"))
    }
}
