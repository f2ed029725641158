public import ClusterState
import Learning
public import Storage
import SwiftProtobuf

/// Models built from scratch: from the stored examples, and from the steps that finished before examples were recorded.
public struct Retraining: Sendable {
    /// The most targets whose present size is measured for those earlier steps.
    private static let measuredTargets: Int = 1_000

    /// To be proposed.
    public let checkpoint: ModelCheckpoint
    public let examples: Int

    /// Takes about a second of CPU time: not for event loops.
    /// - Parameter store: nil without PostgreSQL. Then no task ever leaves the state.
    public init(_ state: ClusterState, current: LearnedModels, store: LearningStore?, sizes: TargetSizes)
        async throws(StorageError)
    {
        let live = state.examples(after: 0)
        var history = live.map(\.record).filter { !state.isDeleted($0) }
        var earlier: [EarlierStep] = []
        var room: Int { max(0, LearningStore.examplesKept - history.count) }
        var start: UInt64 { history.first?.recordedWall ?? state.wallTimeMicroseconds + 1 }
        if let store, let identity = ClusterIdentity(state) {
            history = try await store.examples(before: live.first, limit: room, of: identity) + history
            earlier = try await store.steps(finishedBefore: start, limit: room, of: identity)
        } else {
            earlier = state.steps(finishedBefore: start, limit: room)
        }
        var measured: [String: UInt64] = [:]
        for index in earlier.indices.reversed() {
            let target = earlier[index].target
            if measured[target] == nil, measured.count < Self.measuredTargets {
                measured[target] = await sizes.bytes(of: target)
            }
            earlier[index].example.conditions.inputBytes += measured[target] ?? 0
        }
        var models = Models()
        for (index, example) in (earlier.map(\.example) + history).enumerated() {
            models.learn(example)
            if index.isMultiple(of: 1_000) { await Task.yield() }
        }
        // The examples may cover fewer weeks than the demand that is known.
        models.demand.complete(from: current.models.demand)
        let generation = (state.modelCheckpoint?.generation ?? 0) + 1
        checkpoint = ModelCheckpoint(models, generation: generation, through: state.lastExample)
        examples = earlier.count + history.count
    }
}
