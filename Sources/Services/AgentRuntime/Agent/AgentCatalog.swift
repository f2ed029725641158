/// The agents that a node knows, and the table from task types to them.
///
/// A value: a changed set of agents is a new catalog.
public struct AgentCatalog: Sendable {
    /// In the order given.
    public let declarations: [AgentDeclaration]
    private let positions: [AgentID: Int]
    private let routes: [TaskType: [AgentID]]
    /// The first declaration that has the tool, and the tool's place in it.
    private let toolPlaces: [ToolName: (declaration: Int, tool: Int)]
    let customAgents = CustomAgents()
    /// The parameters that are texts to every agent that takes them.
    public let textParameters: Set<String>

    /// - Precondition: no two declarations have the same id. Ids that clients choose are checked before they come here.
    public init(_ declarations: [AgentDeclaration]) {
        self.declarations = declarations
        var positions: [AgentID: Int] = [:]
        var routes: [TaskType: [AgentID]] = [:]
        var toolPlaces: [ToolName: (declaration: Int, tool: Int)] = [:]
        for (position, declaration) in declarations.enumerated() {
            precondition(positions[declaration.id] == nil, "duplicate agent id \(declaration.id)")
            positions[declaration.id] = position
            for type in declaration.taskTypes { routes[type, default: []].append(declaration.id) }
            for (place, tool) in declaration.tools.enumerated() where toolPlaces[tool.name] == nil {
                toolPlaces[tool.name] = (position, place)
            }
        }
        textParameters = declarations.textParameters
        self.positions = positions
        self.routes = routes
        self.toolPlaces = toolPlaces
    }

    /// The agent of that id.
    public func agent(_ id: AgentID) -> AgentDeclaration? {
        positions[id].map { declarations[$0] }
    }

    /// The tool of that name. One name means the same tool, whichever agents have it.
    public func tool(_ name: ToolName) -> (any Tool)? {
        toolPlaces[name].map { declarations[$0.declaration].tools[$0.tool] }
    }

    /// The agent that a tool comes from.
    func owner(of tool: ToolName) -> AgentDeclaration? {
        toolPlaces[tool].map { declarations[$0.declaration] }
    }

    /// The agents that take tasks of that type, best first; empty for a type that no agent takes.
    public func agents(for type: TaskType) -> [AgentID] {
        routes[type] ?? []
    }

    /// Every task type that some agent takes, sorted.
    public var taskTypes: [TaskType] {
        routes.keys.sorted { $0.rawValue.utf8.lexicographicallyPrecedes($1.rawValue.utf8) }
    }
}

extension [AgentDeclaration] {
    /// The parameters that are texts to every agent that takes them.
    public var textParameters: Set<String> {
        var (texts, others): (Set<String>, Set<String>) = ([], [])
        for parameter in flatMap(\.parameters) {
            if case .text = parameter.type { texts.insert(parameter.name) } else { others.insert(parameter.name) }
        }
        return texts.subtracting(others)
    }
}
