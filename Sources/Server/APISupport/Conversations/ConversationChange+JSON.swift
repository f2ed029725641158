package import APICore
package import ClusterState
package import JSON
import SwiftProtobuf

extension ConversationChange {
    /// Takes the state and the items as their sender has written them.
    /// - Parameter field: the name of `items`, for an error.
    /// - Parameter remedy: ends the message about a change that is too large.
    package init(state: JSONNode?, items: JSONNode?, named field: String, in text: [UInt8], remedy: String = "")
        throws(Problem)
    {
        self.init()
        func limit(_ subject: String, _ count: Int, to limit: UInt64) throws(Problem) {
            guard count > limit else { return }
            throw Problem(.tooLarge, "the limit for \(subject) is \(limit), not \(count)\(remedy)")
        }
        if let state {
            try limit("the bytes of a conversation's state", state.range.count, to: ConversationLimits.stateBytes)
            self.state = Payload(bytes: text[state.range])
        }
        guard let items else { return }
        guard case .array = items.value else { throw .invalid(field, "must be an array, not \(items.typeName)") }
        let elements = RawJSON.elements(of: text[items.range])
        let bytes = elements.reduce(Int(self.state.length)) { $0 + $1.count }
        try limit("the history items of a turn", elements.count, to: UInt64(ConversationLimits.itemsPerChange))
        try limit("the bytes of a turn's state and history items", bytes, to: ConversationLimits.changeBytes)
        self.items = elements.map { Payload(bytes: $0) }
    }
}
