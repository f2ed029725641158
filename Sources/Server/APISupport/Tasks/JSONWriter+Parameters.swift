import APICore
import AgentRuntime
import AnalysisKit
import JSON

extension JSONWriter {
    /// The parameters of a task or a step as their client wrote them, but for `secret`: others read tasks too.
    package mutating func parameters(_ bytes: [UInt8]) {
        // A name can be spelled with escapes.
        guard ByteSearch.contains("secret", in: bytes) || ByteSearch.contains(#"\u00"#, in: bytes) else {
            return raw(bytes)
        }
        guard var members = (try? AgentJSON.decode(JSONValue.self, from: bytes))?.objectValue else {
            return object { _ in }
        }
        guard members.updateValue("***", forKey: "secret") != nil else { return raw(bytes) }
        value(JSONValue(members: members))
    }
}
