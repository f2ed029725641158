/// A tool call that a model has requested, and its outcome.
public struct FinishedToolCall: Sendable {
    public let name: String
    /// As the model wrote them, which need not be JSON.
    public let arguments: String
    /// What the model receives.
    public let result: String
    /// Nil if the call succeeded.
    public let error: String?
    public let duration: Duration
}
