public import AgentRuntime
public import AnalysisKit

/// A step's action on a platform, with what its templates may refer to.
public struct StepAction: Sendable {
    public typealias Performer = @Sendable (StepAction) async throws(AgentError) -> Evidence

    public let call: ActionCall
    /// The same in every attempt of one run of the step.
    public let identity: String
    public let taskID: String
    public let user: String
    public let title: String
    public let target: String
    public let earlier: [EarlierResult]
    public var checkpoints: (any CheckpointLog)?
}
