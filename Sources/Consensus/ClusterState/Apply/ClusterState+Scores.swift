import SwiftProtobuf

/// Named scores. Each has an example without an agent, which takes it to PostgreSQL and teaches no model.
extension ClusterState {
    /// - Parameter example: describes the task.
    mutating func addNamedScore(_ command: FeedbackGiven, on key: TaskKey, example: ExampleRecord) -> Outcome {
        func isKept(_ score: FeedbackRecord) -> Bool {
            score.runAttempt == command.feedback.runAttempt && !Bytes.equal(score.name, command.feedback.name)
        }
        guard tables.feedback[key]?.named.count(where: isKept) ?? 0 < limits.scoresPerTask else {
            return .rejected(.invalid(field: "name"))
        }
        append(example)
        var score = command.feedback
        score.givenWall = entry.wallTime
        score.example = lastExample
        var record = tables.feedback[key] ?? FeedbackRecord()
        record.named = record.named.filter(isKept) + [score]
        tables.feedback.put(record, at: key, &entry.changes)
        return .done(count: 1)
    }

    /// Removes a score once both its example and its task have left the state.
    mutating func forgetFeedback(on key: TaskKey) {
        guard tables.tasks[key] == nil, var record = tables.feedback[key] else { return }
        let named = record.named.filter { tables.examples.contains(NumberKey($0.example)) }
        let keepsOverall = record.hasOverallScore && tables.examples.contains(NumberKey(record.example))
        if named.isEmpty, !keepsOverall {
            tables.feedback.remove(key, &entry.changes)
        } else if named.count < record.named.count {
            record.named = named
            tables.feedback.put(record, at: key, &entry.changes)
        }
    }
}

extension FeedbackRecord {
    /// False for a row that only holds named scores.
    var hasOverallScore: Bool { example != 0 }
}
