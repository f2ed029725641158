public import JSON

/// What an agent is asked to do: the part of a task that it reads.
public struct AgentInput: Sendable, Hashable {
    /// A path inside the workspace, relative to its first root, where `.` is that root; or a URL.
    public var target: String?
    /// Named inputs, as the agent's declaration documents them.
    public var parameters: [String: JSONValue]
    /// The task's title, shown in the report and given to a reasoner.
    public var title: String
    /// The task's description, given to a reasoner.
    public var description: String
    /// What came before, for the report and a reasoner.
    public var earlier: [EarlierResult]
    /// Fingerprints of known findings, which the result counts but does not list.
    public var baseline: Set<String>
    /// The titles of those findings by fingerprint. The title of a folded finding has its number of repeats.
    public var baselineTitles: [String: String] = [:]
    public var hasBaseline = false
    /// The path of the input as the baseline task has read it, if that is available.
    public var baseTarget: String?
    /// How the report names a target that was fetched.
    public var origin: String?
    /// For the report: remarks on how the input was fetched.
    public var notes: [String] = []
    /// What fetching has left out; it makes the result partial.
    public var uncheckedParts: [String] = []

    /// - Parameters:
    ///   - target: the task's. One among the parameters comes before it, so that steps of one plan can look at different things.
    public init(
        target: String? = nil, parameters: [String: JSONValue] = [:], title: String = "", description: String = "",
        earlier: [EarlierResult] = [], baseline: Set<String> = []
    ) {
        self.target = parameters["target"]?.stringValue ?? target
        self.parameters = parameters.filter { $0.key != "target" || $0.value.stringValue == nil }
        self.title = title
        self.description = description
        self.earlier = earlier
        self.baseline = baseline
    }

    /// - Parameter titles: those of the known findings, by fingerprint.
    public mutating func setBaseline(_ titles: [String: String]) {
        baseline = Set(titles.keys).subtracting([""])
        baselineTitles = titles
        hasBaseline = true
    }

    /// Without the parameters that only the model of an agent with MCP tools gets.
    func declared(by agent: AgentDeclaration) -> AgentInput {
        guard agent.takesAnyInput else { return self }
        var input = self
        input.parameters = parameters.filter { agent.declares($0.key) }
        return input
    }

    /// The JSON object that tools are called with: the parameters, and `target` beside them.
    var arguments: JSONValue {
        var members = parameters
        if let target { members["target"] = .string(target) }
        return JSONValue(members: members)
    }
}

/// One named input of an agent.
public struct ParameterDeclaration: Sendable, Hashable {
    public var name: String
    public var type: ParameterType
    public var description: String
    /// Whether a model that looks closer may give it another value than the task did. Only where no value reads, sends or
    /// tries more than the task asked for: what a model has read may steer it.
    public var isOpenToModels: Bool
    /// Whether it names files or URLs that the agent reads, as a target does.
    public var isLocation: Bool

    public init(
        _ name: String, _ type: ParameterType, _ description: String, isOpenToModels: Bool = false,
        isLocation: Bool = false
    ) {
        self.name = name
        self.type = type
        self.description = description
        self.isOpenToModels = isOpenToModels
        self.isLocation = isLocation
    }
}

/// The type of an input, with its limit.
public enum ParameterType: Sendable, Hashable {
    case text(maximumBytes: Int)
    /// One of these words; upper and lower case are equal.
    case oneOf([String])
    case wholeNumber(ClosedRange<Int64>)
    case flag

    /// What a client is told.
    public var expectation: String {
        switch self {
        case .text(let maximum): "a string of at most \(maximum) bytes"
        case .oneOf(let words): "one of \(words.joined(separator: ", "))"
        case .flag: "true or false"
        case .wholeNumber(let range): "a whole number from \(range.lowerBound) to \(range.upperBound)"
        }
    }

    /// True where `value` is of this type and within its limit.
    public func accepts(_ value: JSONValue) -> Bool {
        switch self {
        case .text(let maximum):
            return value.stringValue.map { $0.utf8.count <= maximum } ?? false
        case .oneOf(let words):
            guard let text = value.stringValue?.lowercased() else { return false }
            return words.contains { $0.lowercased() == text }
        case .flag:
            return value.boolValue != nil
        case .wholeNumber(let range):
            return value.integerValue.map(range.contains) ?? false
        }
    }

    /// The JSON schema of this type.
    public var schema: JSONValue {
        switch self {
        case .text(let maximum): ["type": "string", "maxLength": .integer(Int64(maximum))]
        case .oneOf(let words): ["type": "string", "enum": .array(words.map { .string($0) })]
        case .flag: ["type": "boolean"]
        case .wholeNumber(let range):
            ["type": "integer", "minimum": .integer(range.lowerBound), "maximum": .integer(range.upperBound)]
        }
    }
}
