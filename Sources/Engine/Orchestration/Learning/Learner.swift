public import ClusterState
import FoundationEssentials
public import Learning
import SwiftProtobuf
import Synchronization

/// The models as of one example. Nodes with the same version have the same models.
public final class LearnedModels: Sendable {
    public enum Health: String, Sendable, CaseIterable {
        case healthy
        case worseThanBaseRate = "worse_than_base_rate"
        /// The checkpoint cannot be read. Nothing is learned until the models are retrained.
        case damaged
    }

    public let models: Models
    /// Rises with each retraining.
    public let generation: UInt32
    /// The last example that was learned.
    public let through: UInt64
    public let health: Health
    public let version: String
    /// The revision of the checkpoint that the models continue.
    fileprivate let checkpoint: UInt64

    /// - Parameter models: nil if they are damaged.
    fileprivate init(_ models: Models?, generation: UInt32, through: UInt64, checkpoint: UInt64) {
        self.models = models ?? Models()
        (self.generation, self.through, self.checkpoint) = (generation, through, checkpoint)
        health = models.map { $0.isWorseThanBaseRate ? .worseThanBaseRate : .healthy } ?? .damaged
        version = "\(generation).\(through)"
    }
}

/// This node's models: the state's checkpoint, plus the examples after it. Every node starts again from each new
/// checkpoint, so differences in floating-point arithmetic cannot accumulate.
public final class Learner: Sendable {
    private let published = Mutex(LearnedModels(Models(), generation: 0, through: 0, checkpoint: 0))
    /// Held while learning, which readers never wait for.
    private let learning = Mutex(())

    public init() {}

    public var current: LearnedModels { published.withLock { $0 } }

    /// Learns what the state has beyond the current models. An older state changes nothing.
    @discardableResult
    public func advance(to state: ClusterState) -> LearnedModels {
        learning.withLock { _ in
            var base = current
            if let stored = state.modelCheckpoint, stored.revision > base.checkpoint {
                base = LearnedModels(
                    Models(encoded: Array(stored.models)), generation: stored.generation, through: stored.through,
                    checkpoint: stored.revision)
            }
            if base.health != .damaged, state.lastExample > base.through {
                var models = base.models
                for example in state.examples(after: base.through) { models.learn(example.record) }
                base = LearnedModels(
                    models, generation: base.generation, through: state.lastExample, checkpoint: base.checkpoint)
            }
            published.withLock { $0 = base }
            return base
        }
    }
}

extension ModelCheckpoint {
    init(_ models: Models, generation: UInt32, through: UInt64) {
        self.init()
        (self.generation, self.through, self.models) = (generation, through, Data(models.encoded))
    }
}
