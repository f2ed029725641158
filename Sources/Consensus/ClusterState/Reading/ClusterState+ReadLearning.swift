import SwiftProtobuf

/// An example with its place in the sequence of all examples.
public struct NumberedExample: Sendable, Equatable {
    public let number: UInt64
    public let record: ExampleRecord
}

/// A step that finished before examples were recorded. The size of its target is not known.
public struct EarlierStep: Sendable {
    public var example: ExampleRecord
    public let target: String

    public init(example: ExampleRecord, target: String) { (self.example, self.target) = (example, target) }
}

extension ClusterState {
    /// 0 before the first.
    public var lastExample: UInt64 { tables.examples.lastKey?.value ?? 0 }

    /// Oldest first. Numbers are missing at the start if those examples have left the state.
    public func examples(after number: UInt64, limit: Int = .max) -> [NumberedExample] {
        tables.examples.from(NumberKey(number + 1)).prefix(limit)
            .map { NumberedExample(number: $0.key.value, record: $0.value.record) }
    }

    /// The task's overall score.
    public func feedback(on key: TaskKey) -> FeedbackRecord? {
        tables.feedback[key].flatMap { $0.hasOverallScore ? $0 : nil }
    }

    /// The recent ones. PostgreSQL has the others.
    public func namedScores(on key: TaskKey) -> [FeedbackRecord] { tables.feedback[key]?.named ?? [] }

    public var modelCheckpoint: ModelCheckpoint? { tables.models[SingleKey()] }

    /// The newest steps in the state that finished before this wall time, oldest first. Reads every step.
    public func steps(finishedBefore wall: UInt64, limit: Int) -> [EarlierStep] {
        let steps = tables.steps.rows.compactMap { key, row -> EarlierStep? in
            guard case let step = row.record, step.completedWall < wall, let task = task(key.task) else { return nil }
            let spec = task.spec
            return ExampleRecord(step, ordinal: key.step, key.task, task.record, spec)
                .map { EarlierStep(example: $0, target: spec.hasConditions ? "" : spec.target) }
        }
        return steps.sorted { $0.example.recordedWall < $1.example.recordedWall }.suffix(limit)
    }
}
