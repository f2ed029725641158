import JSON

/// Claude Code puts system messages between the turns, and changes the effort in them. Not every platform allows that.
extension OriginalRequest {
    /// Makes the latest effort in the conversation that of the request. Returns whether a message had an `output_config`.
    mutating func hoistEffort() -> Bool {
        let configurations = (body["messages"]?.arrayElements ?? []).compactMap { $0["output_config"] }
        guard !configurations.isEmpty else { return false }
        if let effort = configurations.compactMap({ $0.given("effort") }).last {
            body.fill("output_config", with: [:])
            body.edit("output_config") { $0.set("effort", to: JSONValue(effort)) }
        }
        body.edit("messages") { messages in
            messages.removeElements { message in
                guard message["output_config"] != nil else { return false }
                guard let content = message["content"] else { return true }
                return content.stringValue?.isEmpty ?? content.arrayElements.isEmpty
            }
            messages.editChildren { _, message in message.set("output_config", to: nil) }
        }
        return true
    }

    /// Turns the system messages into the user's, where they keep their place in the cached prefix. Returns whether
    /// there were any.
    mutating func demoteSystemTurns() -> Bool {
        var hasChanged = hoistEffort()
        body.edit("messages") { messages in
            messages.editChildren { _, message in
                guard message["role"]?.stringValue == "system" else { return }
                message.set("role", to: "user")
                hasChanged = true
            }
        }
        return hasChanged
    }
}
