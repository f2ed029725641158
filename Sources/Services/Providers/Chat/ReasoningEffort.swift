/// How much a model should reason, on OpenAI's scale.
public enum ReasoningEffort: String, Sendable, CaseIterable {
    case off = "none"
    case minimal, low, medium, high, xhigh, max

    /// The highest level that a budget of reasoning tokens covers, among those that every model has.
    public init(budgetTokens: Int) {
        self = [ReasoningEffort.high, .medium].first { $0.budgetTokens <= budgetTokens } ?? .low
    }

    /// The budget for a model that has no levels. Claude accepts no less than 1,024 tokens, and Gemini 2.5 Flash no
    /// more than 24,576.
    var budgetTokens: Int {
        switch self {
        case .off: 0
        case .minimal: 1_024
        case .low: 2_048
        case .medium: 8_192
        case .high: 16_384
        case .xhigh, .max: 24_576
        }
    }

    /// The nearest of the three levels that all vendors have.
    var common: ReasoningEffort {
        switch self {
        case .off, .minimal, .low: .low
        case .medium: .medium
        case .high, .xhigh, .max: .high
        }
    }
}

extension ChatRequest {
    /// Nil leaves the effort to the model.
    public var effort: ReasoningEffort? {
        get { reasoningEffort.flatMap(ReasoningEffort.init(rawValue:)) }
        set { reasoningEffort = newValue?.rawValue }
    }
}
