package import ClusterState
import JSON
import SwiftProtobuf

extension MessageSent {
    /// Builds the value of the wait that will receive the message, because apply reads no JSON.
    package init(json value: [UInt8], on topic: String, to taskID: String, from sender: String) {
        self.init()
        self.taskID = taskID
        self.topic = topic
        sentBy = sender
        let document = JSONWriter.document { json in
            json.object { json in
                json.field("kind", "message")
                json.field("topic", topic)
                json.field("sent_by", sender)
                json.field("value", raw: value)
            }
        }
        self.value = Payload(bytes: document)
    }
}

extension Rejection {
    /// Why a task cannot get a message, if sending it again would not help.
    package var reasonForSender: String? {
        if case .wrongState(let status) = self { return "the task is \(status.name)" }
        if case .evicted(let status, _) = self { return "the task is \(status.name)" }
        if case .unknownStep = self { return "only a worker's agent can receive messages, and the task has none" }
        if case .tooMany(let limit) = self { return "the task has \(limit) messages and checkpoints" }
        guard case .tooLarge(let limit) = self else { return nil }
        let subject =
            limit == Limits.version1.checkpointBytes ? "one message" : "a task's messages and small checkpoints"
        return "the limit for \(subject) is \(limit) bytes; store large data elsewhere and send a reference"
    }
}
