import SwiftProtobuf

extension BatchedCommand {
    /// Nil for a command that a batch cannot have.
    public init?(_ body: Command.OneOf_Body, chain: UInt32, act: Act? = nil) {
        self.init()
        self.chain = chain
        if let act { self.act = act }
        switch body {
        case .checkpointSaved(let command): checkpointSaved = command
        case .streamsWritten(let command): streamsWritten = command
        case .waitRequested(let command): waitRequested = command
        case .childSpawned(let command): childSpawned = command
        case .jobReported(let command): jobReported = command
        case .stepSuspended(let command): stepSuspended = command
        case .approvalRequested(let command): approvalRequested = command
        case .replayReported(let command): replayReported = command
        case .jobsClaimed(let command): jobsClaimed = command
        default: return nil
        }
    }

    public var command: Command {
        var whole = Command()
        if hasAct { whole.act = act }
        switch body {
        case .checkpointSaved(let command): whole.checkpointSaved = command
        case .streamsWritten(let command): whole.streamsWritten = command
        case .waitRequested(let command): whole.waitRequested = command
        case .childSpawned(let command): whole.childSpawned = command
        case .jobReported(let command): whole.jobReported = command
        case .stepSuspended(let command): whole.stepSuspended = command
        case .approvalRequested(let command): whole.approvalRequested = command
        case .replayReported(let command): whole.replayReported = command
        case .jobsClaimed(let command): whole.jobsClaimed = command
        case nil: break
        }
        return whole
    }

    var isClaim: Bool {
        if case .jobsClaimed = body { true } else { false }
    }
}
