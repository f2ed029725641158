import ClusterState
public import Logging
import Raft
import RaftServer
public import Storage
import SwiftProtobuf

/// Keeps this node's models current. On the leader it also stores checkpoints, and copies what is learned to PostgreSQL.
public struct LearningService: Sendable {
    private static let interval = Duration.milliseconds(50)
    private static let writeInterval = Duration.milliseconds(500)
    /// Even without changes, because PostgreSQL may have gone back in time.
    private static let checkInterval = Duration.seconds(30)
    /// A tenth of the examples that the state keeps.
    private static let checkpointExamples: UInt64 = 2_000
    private static let checkpointAgeMicroseconds: UInt64 = 300_000_000
    /// Until a checkpoint that has not appeared is proposed again.
    private static let proposalTimeout = Duration.seconds(2)

    private let learner: Learner
    private let cluster: Cluster
    private let store: LearningStore?
    private let logger: Logger

    public init(_ learner: Learner, cluster: Cluster, store: LearningStore?, logger: Logger) {
        (self.learner, self.cluster, self.store, self.logger) = (learner, cluster, store, logger)
    }

    /// Until it is cancelled.
    public func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { await learn() }
            if let store { group.addTask { await write(to: store) } }
        }
    }

    private var leads: Bool { cluster.status?.isLeader == true && cluster.hasRecovered }

    private func learn() async {
        var (health, nextProposal) = (LearnedModels.Health.healthy, ContinuousClock.now)
        while !Task.isCancelled {
            let learned = learner.advance(to: cluster.state)
            if learned.health != health {
                health = learned.health
                logger.log(
                    level: health == .healthy ? .notice : .warning, "prediction models changed health",
                    metadata: ["health": "\(health.rawValue)"])
            }
            if leads, nextProposal <= .now, isCheckpointDue(learned) {
                cluster.proposeOnce(
                    .modelCheckpoint(
                        ModelCheckpoint(learned.models, generation: learned.generation, through: learned.through)))
                nextProposal = .now + Self.proposalTimeout
            }
            try? await Task.sleep(for: Self.interval)
        }
    }

    private func isCheckpointDue(_ learned: LearnedModels) -> Bool {
        let stored = cluster.state.modelCheckpoint ?? ModelCheckpoint()
        guard learned.health != .damaged, learned.generation == stored.generation, learned.through > stored.through
        else { return false }
        return learned.through - stored.through >= Self.checkpointExamples
            || cluster.state.wallTimeMicroseconds >= stored.storedWall + Self.checkpointAgeMicroseconds
    }

    private func write(to store: LearningStore) async {
        var written: (example: UInt64, checkpoint: UInt64) = (0, 0)
        var nextCheck = ContinuousClock.now
        while !Task.isCancelled {
            try? await Task.sleep(for: Self.writeInterval)
            let state = cluster.state
            let newest = (state.lastExample, state.modelCheckpoint?.revision ?? 0)
            guard leads, newest != written || newest != (0, 0) && nextCheck <= .now else { continue }
            do throws(StorageError) {
                let confirmed = Revision(generation: state.generation, index: cluster.confirmedIndex)
                if try await store.write(state, through: confirmed) {
                    (written, nextCheck) = (newest, .now + Self.checkInterval)
                }
            } catch {
                // The task projection reports an outage.
                logger.debug("cannot write examples to PostgreSQL", metadata: ["error": "\(error)"])
            }
        }
    }
}
