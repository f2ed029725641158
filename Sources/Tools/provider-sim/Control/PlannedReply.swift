/// What a test has the model say: a text, or the call of a tool, be there such a tool or not.
struct PlannedReply: Sendable {
    /// Nil for a text.
    var tool: String?
    /// Or the arguments of the call.
    var text: String

    init(_ json: JSON) throws(ControlError) {
        let members = try ControlMembers(json, names: ["text", "tool", "arguments"])
        let text = try members.string("text")
        tool = try members.string("tool")
        guard (text == nil) != (tool == nil) else { throw ControlError("a reply must have either a text or a tool") }
        self.text = text ?? json["arguments"]?.text ?? "{}"
    }
}
