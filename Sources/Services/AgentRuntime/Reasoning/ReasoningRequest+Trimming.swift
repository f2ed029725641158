import AnalysisKit

extension ReasoningRequest {
    private static let omittedResult = "[Removed to save space.]"
    private static let keptBytes = 256

    /// The size of the conversation after the first message.
    public var turnBytes: Int { turns.reduce(0) { $0 + $1.bytes } }

    private static func shortened(_ result: String, toBytes limit: Int) -> String {
        guard result.utf8.count > limit else { return result }
        let hint = "The rest does not fit in the context; ask for a smaller part."
        let lines = result.shortened(toBytes: limit - hint.utf8.count, atLine: true)
        return (lines.utf8.count > limit / 2 ? lines : result.shortened(toBytes: limit - hint.utf8.count)) + hint
    }

    /// Removes long results and arguments, the oldest first. The newest results are only shortened.
    public mutating func trimTurns(toBytes limit: Int) {
        for index in turns.indices where turnBytes > limit {
            switch turns[index] {
            case .misfit(let answer, let objection):
                let shorter = objection.shortened(toBytes: max(Self.keptBytes, limit / 2))
                turns[index] = .misfit(answer: answer.shortened(toBytes: Self.keptBytes), objection: shorter)
            case .calls(var calls, let results, let reasoning):
                for call in calls.indices where calls[call].arguments.utf8.count > Self.keptBytes {
                    calls[call].arguments = #"{"removed_to_save_space":true}"#
                }
                turns[index] = .calls(calls, results: [], reasoning: reasoning)
                let share = max(Self.keptBytes, (limit - turnBytes) / max(1, results.count))
                let isNewest = index == turns.count - 1
                let trimmed = results.map {
                    isNewest || $0.utf8.count <= Self.keptBytes
                        ? Self.shortened($0, toBytes: share) : Self.omittedResult
                }
                turns[index] = .calls(calls, results: trimmed, reasoning: reasoning)
            }
        }
    }
}

extension ReasoningTurn {
    fileprivate var bytes: Int {
        switch self {
        case .calls(let calls, let results, _): (calls.map(\.arguments) + results).reduce(0) { $0 + $1.utf8.count }
        case .misfit(let answer, let objection): answer.utf8.count + objection.utf8.count
        }
    }
}
