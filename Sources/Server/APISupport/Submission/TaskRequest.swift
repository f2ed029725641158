import APICore
import AgentRuntime
import ClusterState
import JSON

/// A new task before it is checked: the fields that its sender wrote, and what the server has decided for it.
struct TaskRequest {
    /// The JSON in which the ranges of `members` lie.
    let text: [UInt8]
    let members: [JSONMember]
    /// The title, unless the sender has given one.
    var defaultTitle: String?
    /// The task's type, if the sender has no such field.
    var taskType: String?
    /// The only agent of the task, if the sender has no such field.
    var agent: AgentID?
    /// The task's team, if the sender has no such field. An empty name means no team.
    var team: String?
    /// Set for a turn.
    var conversation: ConversationName?
    /// For a child task, what the agent of its parent may use.
    var parentScope: TeamScope?

    /// Takes all fields of a task's body.
    init(body: [UInt8], limits: APILimits) throws(Problem) {
        text = body
        members = try JSONNode.body(body, limits).members
    }

    init(members: [JSONMember], in text: [UInt8]) {
        self.text = text
        self.members = members
    }

    subscript(field: String) -> JSONNode? { members.first { $0.name == field }?.value }
}
