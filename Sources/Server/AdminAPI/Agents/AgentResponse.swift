import APICore
import APISupport
import AgentRuntime
import ClusterState
import JSON
import Storage
import Telemetry

/// An agent as the API returns it.
struct AgentResponse {
    typealias Predecessor = (type: TaskType, agent: AgentID)
    private typealias Tool = (name: String, summary: String)

    struct Statistics {
        /// Nil if PostgreSQL has not returned them.
        let figures: RunFigures?
    }

    let agent: AgentDeclaration
    /// Nil for a built-in agent.
    var stored: AgentRecord?
    /// The agents that come before this one; see `KnownAgents.precedence`. A list of agents does not have them.
    var precedence: [Predecessor]?
    /// Only a read of a single agent has them.
    var statistics: Statistics?

    static let shape = ResponseShape<Self>(
        declaredFields + storedShape.fields { $0.stored } + statisticsShape.fields { $0.statistics })

    private static let declaredFields: [ResponseField<Self>] = [
        .string("agent_id") { $0.agent.id.rawValue },
        .string("name") { $0.agent.name },
        .string("description") { $0.agent.description },
        .boolean("built_in") { $0.stored == nil },
        .strings("task_types") { $0.agent.taskTypes.map(\.rawValue) },
        .list("behind", of: predecessorShape) { $0.precedence ?? [] }
            .only { $0.precedence != nil }
            .described("Task types for which another agent comes first, unless selection is learned."),
        .list("tools", of: toolShape) { $0.tools },
        .strings("target") { $0.agent.target.map(\.rawValue).sorted() },
        .list("parameters", of: parameterShape) { $0.agent.parameters },
        .strings("needs_one_of") { $0.agent.needsOneOf }
            .described("A task must set exactly one of these. Empty: none is required."),
        .strings("needs_any_of") { $0.agent.needsAnyOf }
            .described("A task must set at least one of these. Empty: none is required."),
        .boolean("takes_any_input") { $0.agent.takesAnyInput }
            .described("It also accepts undeclared parameters and any target."),
        .stringOrNull("queue") { $0.agent.queue }.only { $0.stored != nil },
        .nullableInteger("max_turns") { $0.agent.remoteTools.isEmpty ? nil : $0.agent.maxTurns }
            .only { $0.stored != nil },
    ]

    private static let storedShape = ResponseShape<AgentRecord>([
        .strings("child_task_types") { $0.spec.childTaskTypes },
        .strings("conversation_agents") { $0.spec.conversationAgents },
        .integer("cancel_grace_seconds") { $0.spec.cancelGraceSeconds },
        .boolean("replay_model_calls") { $0.spec.replayModelCalls },
        .integer("record_days") { $0.spec.recordDays },
        .boolean("conversation") { $0.spec.isConversation }.only { $0.spec.isConversation },
        .integer("idle_seconds") { $0.spec.idleSeconds }.only { $0.spec.isConversation },
        .string("prompt") { $0.spec.prompt },
        .stringOrNull("model") { $0.spec.model },
        .strings("overrides") { $0.spec.instructions.overrides }.only { !$0.spec.queue.isEmpty }
            .described("The values that replace those in the code of a worker with a version."),
        .integer("version") { $0.version },
        .stringOrNull("team") { $0.spec.team },
        .boolean("shared") { $0.spec.isShared },
        .string("created_by") { $0.createdBy },
        .time("created_at") { WallTime(unsigned: $0.createdWall) },
        .string("updated_by") { $0.updatedBy },
        .time("updated_at") { WallTime(unsigned: $0.updatedWall) },
        .integer("revision") { $0.revision },
    ])

    private static let statisticsShape = ResponseShape<Statistics>([
        .custom("figures", Schemas.nullable(Schemas.reference("RunFigures"))) { json, statistics in
            guard let figures = statistics.figures else { return json.null() }
            json.object { figures.writeTotals(to: &$0, statuses: RunFigures.executionStatuses) }
        }
        .described("Statistics of up to 10,000 runs in the last 30 days. Returned when a single agent is read.")
    ])

    private static let predecessorShape = ResponseShape<Predecessor>([
        .string("task_type") { $0.type.rawValue },
        .string("agent_id") { $0.agent.rawValue },
    ])

    private static let toolShape = ResponseShape<Tool>([
        .string("name") { $0.name },
        .string("description") { $0.summary },
    ])

    private static let parameterShape = ResponseShape<ParameterDeclaration>([
        .string("name") { $0.name },
        .string("description") { $0.description },
        .custom("schema", ["type": "object"]) { $0.value($1.type.schema) },
    ])

    private var tools: [Tool] {
        let own: [Tool] = agent.tools.map { ($0.name.rawValue, $0.summary) }
        let files: [Tool] = agent.fileTools.map { ($0.rawValue, $0.summary) }
        let remote: [Tool] = agent.remoteTools.map { ($0, "From the MCP server \($0.prefix { $0 != "/" }).") }
        return own + files + remote
    }
}
