import APICore
import APISupport
import AgentRuntime
import ClusterState
import JSON
import Telemetry

extension AgentView {
    /// The entity tag of this version.
    var entityTag: String { "\"\(record.revision)\"" }
}

extension AgentDeclaration {
    /// Of one whose tools this node does not have: made on a newer one.
    init(lacking view: AgentView) {
        self.init(
            id: AgentID(rawValue: view.id), name: view.record.spec.name, description: view.record.spec.description_p,
            taskTypes: view.record.spec.taskTypes.map { TaskType(rawValue: $0) }, tools: [], prompt: "", target: [],
            parameters: [], needsOneOf: [])
    }

    /// - Parameters:
    ///   - view: nil for an agent that AMAS brings.
    ///   - precedence: who comes before it; see `KnownAgents.precedence`. Nil where that is not told.
    func write(
        to json: inout JSONWriter, view: AgentView?, precedence: [(type: TaskType, agent: AgentID)]? = nil
    ) {
        json.field("agent_id", id.rawValue)
        json.field("name", name)
        json.field("description", description)
        json.field("built_in", view == nil)
        json.field("task_types", strings: taskTypes.map(\.rawValue))
        if let precedence {
            json.name("behind")
            json.array(of: precedence) { json, other in
                json.object { json in
                    json.field("task_type", other.type.rawValue)
                    json.field("agent_id", other.agent.rawValue)
                }
            }
        }
        json.name("tools")
        let remote = remoteTools.map { (name: $0, summary: "From the MCP server \($0.prefix { $0 != "/" }).") }
        let files = fileTools.map { (name: $0.rawValue, summary: $0.summary) }
        json.array(of: tools.map { (name: $0.name.rawValue, summary: $0.summary) } + files + remote) { json, tool in
            json.object { json in
                json.field("name", tool.name)
                json.field("description", tool.summary)
            }
        }
        json.field("target", strings: target.map(\.rawValue).sorted())
        json.name("parameters")
        json.array(of: parameters) { json, parameter in
            json.object { json in
                json.field("name", parameter.name)
                json.field("description", parameter.description)
                json.name("schema")
                json.value(parameter.type.schema)
            }
        }
        json.field("needs_one_of", strings: needsOneOf)
        json.field("needs_any_of", strings: needsAnyOf)
        json.field("takes_any_input", takesAnyInput)
        guard let view else { return }
        json.field("queue", queue.isEmpty ? nil : queue)
        json.field("max_turns", remoteTools.isEmpty ? nil : maxTurns)
        json.field("child_task_types", strings: view.record.spec.childTaskTypes)
        json.field("cancel_grace_seconds", view.record.spec.cancelGraceSeconds)
        json.field("replay_model_calls", view.record.spec.replayModelCalls)
        json.field("record_days", view.record.spec.recordDays)
        if view.record.spec.isConversation {
            json.field("conversation", true)
            json.field("idle_seconds", view.record.spec.idleSeconds)
        }
        json.field("prompt", view.record.spec.prompt)
        json.field("model", view.record.spec.model.isEmpty ? nil : view.record.spec.model)
        json.field("version", view.record.version)
        json.field("team", view.record.spec.team.isEmpty ? nil : view.record.spec.team)
        json.field("shared", view.record.spec.isShared)
        json.field("created_by", view.record.createdBy)
        json.field("created_at", WallTime(unsigned: view.record.createdWall).rfc3339)
        json.field("updated_by", view.record.updatedBy)
        json.field("updated_at", WallTime(unsigned: view.record.updatedWall).rfc3339)
        json.field("revision", view.record.revision)
    }
}
