import ClusterState
import SwiftProtobuf

extension GenerationRaised {
    private static let outcomeBytesPerCommand = 800_000
    /// The most that an outcome takes without the texts of its callback.
    private static let outcomeBytes = 320

    /// At least one command, and as many as the outcomes need.
    static func commands(generation: UInt16, adopting outcomes: [LaterOutcome]) -> [GenerationRaised] {
        var commands: [GenerationRaised] = []
        var remaining = outcomes[...]
        repeat {
            var command = GenerationRaised()
            command.generation = UInt32(generation)
            var bytes = 0
            while bytes < outcomeBytesPerCommand, let outcome = remaining.popFirst() {
                command.laterOutcomes.append(outcome)
                bytes += outcomeBytes + outcome.callback.summary.utf8.count + outcome.callback.error.utf8.count
            }
            commands.append(command)
        } while !remaining.isEmpty
        return commands
    }
}
