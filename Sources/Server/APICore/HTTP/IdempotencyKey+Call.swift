import Access
import ClusterState
import FoundationEssentials
import HTTPTypes
import SwiftProtobuf
import Telemetry

extension IdempotencyKey {
    /// The key with its scope: the same key under another path, or of another caller, is another key.
    init(_ key: String, of call: Call) {
        self.init()
        self.key = key
        principal = call.caller.name
        route = "\(call.head.method.rawValue) \(call.path)"
        bodyDigest = Data(Digest.sha256(call.body))
    }
}

extension Handlers {
    /// Says that an earlier request with the same key did what this one asks for. What it made is shown as it is now.
    func repeated(_ answer: Answer) -> Answer {
        metrics.idempotencyReplays.increment()
        var answer = answer
        answer.headers[.idempotencyReplayed] = "true"
        return answer
    }
}
