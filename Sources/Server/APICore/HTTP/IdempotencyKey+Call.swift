import Access
package import ClusterState
import Digests
import FoundationEssentials
import HTTPTypes
import SwiftProtobuf
import Telemetry

extension IdempotencyKey {
    /// The key with its scope: the same key under another path, or of another caller, is another key.
    package init(_ key: String, of call: Call) {
        self.init()
        self.key = key
        principal = call.caller.name
        route = "\(call.head.method.rawValue) \(call.path)"
        bodyDigest = Data(Digest.sha256(call.body))
    }
}

extension RequestHandler {
    package func idempotency(_ call: Call) throws(Problem) -> IdempotencyKey? {
        guard let key = try call.idempotencyKey(limits: limits) else { return nil }
        return IdempotencyKey(key, of: call)
    }

    /// Says that an earlier request with the same key did what this one asks for. What it made is shown as it is now.
    package func repeated(_ answer: Answer) -> Answer {
        metrics.idempotencyReplays.increment()
        var answer = answer
        answer.headers[.idempotencyReplayed] = "true"
        return answer
    }
}
