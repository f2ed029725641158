import ClusterState
public import Logging
import Raft
import RaftServer
public import Storage
import SwiftProtobuf
import Synchronization

/// Keeps this node's models current. On the leader it also stores checkpoints, and copies what is learned to PostgreSQL.
public final class LearningService: Sendable {
    private static let interval = Duration.milliseconds(50)
    /// A tenth of the examples that the state keeps.
    private static let checkpointExamples: UInt64 = 2_000
    private static let checkpointAgeMicroseconds: UInt64 = 300_000_000
    /// Until a checkpoint that has not appeared is proposed again.
    private static let proposalTimeout = Duration.seconds(2)

    private struct ChangeKey: Equatable {
        let version: LearningMirror.Version
        let isCheckpointOld: Bool

        init(of state: ClusterState) {
            version = LearningMirror.Version(of: state)
            isCheckpointOld = LearningService.isCheckpointOld(in: state)
        }
    }

    private let learner: Learner
    private let cluster: Cluster
    private let store: LearningStore?
    private let logger: Logger
    private let loggedHealth = Mutex(LearnedModels.Health.healthy)

    public init(_ learner: Learner, cluster: Cluster, store: LearningStore?, logger: Logger) {
        (self.learner, self.cluster, self.store, self.logger) = (learner, cluster, store, logger)
    }

    public var duties: [LeaderDuty] {
        let learning = LeaderDuty(
            onEveryNode: "update the prediction models", wakesOn: { ChangeKey(of: $0) },
            timing: LeaderDuty.Timing(minimumInterval: Self.interval), progress: ContinuousClock.now
        ) { leadership, nextProposal in
            self.learn(leads: leadership != nil, nextProposal: &nextProposal)
        }
        guard let store else { return [learning] }
        return [learning, LearningMirror(store: store).duty(on: cluster)]
    }

    private func learn(leads: Bool, nextProposal: inout ContinuousClock.Instant) -> LeaderDuty.Next {
        let before = learner.current.through
        let learned = learner.advance(to: cluster.state)
        logChange(of: learned.health)
        let needsCheckpoint = leads && isCheckpointDue(learned)
        if needsCheckpoint, nextProposal <= .now {
            cluster.proposeOnce(
                .modelCheckpoint(
                    ModelCheckpoint(learned.models, generation: learned.generation, through: learned.through)))
            nextProposal = .now + Self.proposalTimeout
        }
        // While examples keep arriving, the timer alone is cheaper than a wake-up followed by the timer.
        if learned.through != before { return .sleep(Self.interval) }
        return needsCheckpoint ? .after(ContinuousClock.now.duration(to: nextProposal)) : .idle
    }

    private func logChange(of health: LearnedModels.Health) {
        let hasChanged = loggedHealth.withLock { logged in
            defer { logged = health }
            return logged != health
        }
        guard hasChanged else { return }
        logger.log(
            level: health == .healthy ? .notice : .warning, "prediction models changed health",
            metadata: ["health": "\(health.rawValue)"])
    }

    private func isCheckpointDue(_ learned: LearnedModels) -> Bool {
        let stored = cluster.state.modelCheckpoint ?? ModelCheckpoint()
        guard learned.health != .damaged, learned.generation == stored.generation, learned.through > stored.through
        else { return false }
        return learned.through - stored.through >= Self.checkpointExamples || Self.isCheckpointOld(in: cluster.state)
    }

    private static func isCheckpointOld(in state: ClusterState) -> Bool {
        let stored = state.modelCheckpoint?.storedWall ?? 0
        let now = state.wallTimeMicroseconds
        // The checkpoint is in the future if the clock was ahead.
        return max(now, stored) - min(now, stored) >= checkpointAgeMicroseconds
    }
}
