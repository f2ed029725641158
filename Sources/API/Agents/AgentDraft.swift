import AgentRuntime
import ClusterState
import JSON

/// A client's agent while it is read: what is right becomes the specification, what is wrong is listed, all of it.
struct AgentDraft {
    let limits: APILimits
    let catalog: AgentCatalog
    /// Models that can be named; nil where no provider is configured, and any may come.
    let models: [String]?
    /// Nil where the client leaves the name to us.
    private(set) var id: String?
    private(set) var spec: AgentSpec
    private(set) var problems: [FieldProblem] = []

    static let fields = ["agent_id", "name", "description", "prompt", "tools", "task_types", "model"]

    /// - Parameter known: what the agent is now; empty for a new one. Only the fields that the body has are changed.
    init(_ body: JSONNode, over known: AgentSpec, catalog: AgentCatalog, models: [String]?, limits: APILimits) {
        self.limits = limits
        self.catalog = catalog
        self.models = models
        spec = known
        guard case .object(let members) = body.value else { return }
        for member in members { take(member.name, member.value) }
        for (field, isMissing) in [
            ("name", spec.name.isEmpty), ("prompt", spec.prompt.isEmpty), ("tools", spec.tools.isEmpty),
            ("task_types", spec.taskTypes.isEmpty),
        ] where isMissing && !problems.contains(where: { $0.field == field }) {
            refuse(field, "is required")
        }
    }

    private mutating func take(_ field: String, _ value: JSONNode) {
        switch field {
        case "agent_id": id = text(field, value, 1...limits.agentIDBytes)
        case "name": spec.name = text(field, value, 1...limits.agentNameBytes) ?? ""
        case "description": spec.description_p = text(field, value, 0...limits.agentDescriptionBytes) ?? ""
        case "prompt": spec.prompt = text(field, value, 1...limits.agentPromptBytes) ?? ""
        case "tools":
            spec.tools = texts(field, value, limit: limits.agentTools)
            let unknown = spec.tools.filter { catalog.tool(ToolName(rawValue: $0)) == nil }
            if !unknown.isEmpty {
                let known = catalog.tools.map(\.name.rawValue).joined(separator: ", ")
                refuse(field, "unknown tool \(unknown.joined(separator: ", ")); available tools: \(known)")
            }
        case "task_types":
            spec.taskTypes = texts(field, value, limit: limits.agentTaskTypes)
            let areNames = spec.taskTypes.allSatisfy {
                $0.utf8.count <= limits.taskTypeBytes && $0.utf8.allSatisfy(\.isOfAgentID)
            }
            if !areNames {
                refuse(field, "each must be 1 to \(limits.taskTypeBytes) characters of a-z, 0-9 and _")
            }
        case "model":
            spec.model = text(field, value, 0...limits.agentNameBytes) ?? ""
            if let models, !spec.model.isEmpty, !models.contains(spec.model) {
                refuse(field, "unknown model; available models: \(models.joined(separator: ", "))")
            }
        default: refuse(field, "unknown field; valid fields: \(Self.fields.joined(separator: ", "))")
        }
    }

    private mutating func text(_ field: String, _ value: JSONNode, _ size: ClosedRange<Int>) -> String? {
        guard let text = value.stringValue else {
            refuse(field, "must be a string, not \(value.typeName)")
            return nil
        }
        guard size.contains(text.utf8.count) else {
            refuse(field, "must be \(size.lowerBound) to \(size.upperBound) bytes long")
            return nil
        }
        return text
    }

    private mutating func texts(_ field: String, _ value: JSONNode, limit: Int) -> [String] {
        guard case .array(let elements) = value.value, (1...limit).contains(elements.count) else {
            refuse(field, "must be an array of 1 to \(limit) strings")
            return []
        }
        let texts = elements.compactMap(\.stringValue).filter { !$0.isEmpty }
        if texts.count != elements.count || Set(texts).count != texts.count {
            refuse(field, "must be an array of unique, non-empty strings")
        }
        return texts
    }

    mutating func refuse(_ field: String, _ message: String) {
        if problems.count < limits.problems { problems.append(FieldProblem(field, message)) }
    }

    /// The id that the client gives, or one made from the name: `Ada's reviewer` becomes `ada_s_reviewer`.
    var chosenID: String {
        id ?? spec.name.lowercased().split { !($0.isASCII && ($0.isLetter || $0.isNumber)) }.joined(separator: "_")
    }
}
