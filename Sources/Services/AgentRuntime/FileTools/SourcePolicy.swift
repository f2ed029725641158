/// What the operator allows a model to do with a step's files.
public struct SourcePolicy: Sendable {
    public var sendsSource = false
    /// The model calls of one step.
    public var turns = 40
    /// For one step of a task without a budget.
    public var budgetMicroUSD: Int64 = 1_000_000
    /// Removes what the privacy policy keeps from providers or out of results.
    public var redact: @Sendable (String) -> String = { $0 }
    /// The beginnings of the texts that `redact` inserts.
    public var placeholders: [String] = []

    public init() {}
}
