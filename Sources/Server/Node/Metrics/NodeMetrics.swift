import ClusterState
import NIOCore
import Orchestration
import Raft
import RaftServer
import Telemetry

/// The node's own figures that no room declares for itself: Raft, tasks, members and the outbox. Names are those of
/// `observability/metrics.md`. Most are read at each scrape, from what the rooms publish anyway.
struct NodeMetrics: Sendable {
    let logSync: Histogram
    let apply: Histogram
    let snapshots: CounterFamily
    let requests: RequestMetrics
    private let registry: MetricsRegistry

    init(registry: MetricsRegistry) {
        self.registry = registry
        logSync = registry.histogram(
            "amas_raft_wal_fsync_duration_seconds", help: "Duration of a write-ahead log fsync.", unit: .seconds,
            buckets: .disk
        )
        apply = registry.histogram(
            "amas_raft_apply_duration_seconds", help: "Time to apply one batch of entries.", unit: .seconds,
            buckets: .disk)
        snapshots = registry.counters(
            "amas_raft_snapshots_total", help: "Snapshot operations.",
            labels: [
                .known("op", SnapshotOperation.allCases.map(\.rawValue)), .known("result", ["ok", "failed"]),
            ])
        requests = RequestMetrics(registry: registry)
    }

    func register(_ cluster: Cluster) {
        registerRaft(cluster)
        registerLinks(cluster)
        registerMembers(cluster)
        registerTasks(cluster)
        registerAudit(cluster)
        TaskMetrics(registry: registry).observe(cluster)
        LeaderMetrics.count(cluster, registry: registry)
        requests.register(cluster, registry: registry)
    }

    private func registerRaft(_ cluster: Cluster) {
        func gauge(_ name: String, _ help: String, _ value: @escaping @Sendable (ServerStatus) -> Double) {
            registry.gauge(name, help: help, sampledBy: { cluster.status.map { value($0.server) } })
        }
        gauge("amas_raft_has_leader", "1 if this node knows a leader.") { $0.standing.leader == nil ? 0 : 1 }
        registry.gauges(
            "amas_raft_role", help: "1 for this node's current Raft role.", labels: ["role"],
            sampledBy: {
                guard let own = cluster.status?.standing.role else { return [] }
                return [Standing.Role.follower, .preCandidate, .candidate, .leader].map {
                    MetricSample([$0.name], $0 == own ? 1 : 0)
                }
            })
        gauge("amas_raft_term", "Current Raft term.") { Double($0.standing.term.rawValue) }
        gauge("amas_raft_commit_index", "Highest committed log index known to this node.") {
            Double($0.commitIndex.rawValue)
        }
        gauge("amas_raft_applied_index", "Index of the last applied entry.") { Double($0.appliedIndex.rawValue) }
        gauge("amas_raft_snapshot_index", "Index of the last entry in the newest snapshot.") {
            Double($0.snapshotIndex.rawValue)
        }
        gauge("amas_raft_log_entries", "Entries kept in the log.") {
            // The first index of an empty log lies behind its last.
            Double($0.lastIndex.rawValue + 1 - $0.firstIndex.rawValue)
        }
        registry.gauge(
            "amas_raft_leader_last_contact_seconds",
            help: "Time since this node last heard from the leader; absent without a leader.",
            unit: .seconds,
            sampledBy: { cluster.status?.server.millisecondsSinceLeaderContact.map { Double($0) / 1000 } })
        registry.gauge(
            "amas_raft_proposals_pending", help: "Pending proposals of this node.",
            sampledBy: { Double(cluster.outstandingProposals) })
        registry.gauge(
            "amas_raft_proposals_pending_bytes", help: "Size of this node's pending proposals.",
            unit: .bytes, sampledBy: { Double(cluster.outstandingProposalBytes) })
        registry.gauge(
            "amas_raft_uncommitted_bytes", help: "Bytes that this leader has appended and not yet committed.",
            unit: .bytes, sampledBy: { cluster.status.map { Double($0.server.uncommittedBytes) } })
        registry.gauges(
            "amas_raft_wal_trouble", help: "1 for the current fault of the write-ahead log disk.", labels: ["kind"],
            sampledBy: {
                guard let status = cluster.status else { return [] }
                return LogTrouble.allCases.map { MetricSample([$0.rawValue], $0 == status.server.logTrouble ? 1 : 0) }
            })
        registry.counter(
            "amas_raft_messages_refused_total",
            help: "Invalid Raft messages dropped, caused by a bug or corruption at a peer.",
            sampledBy: { cluster.status.map { Double($0.server.refusedMessages) } })
    }

    private func registerLinks(_ cluster: Cluster) {
        registry.gauges(
            "amas_raft_replication_lag_entries",
            help: "Committed entries that a member does not have yet; only on the leader.", labels: ["peer"],
            sampledBy: {
                guard let status = cluster.status, status.isLeader else { return [] }
                return status.members.members.compactMap { member in
                    member.id == status.identity.node
                        ? nil : member.lagEntries.map { MetricSample([cluster.name(of: member.id)], Double($0)) }
                }
            })
        registry.gauges(
            "amas_raft_peer_rtt_seconds", help: "Smoothed round-trip time to a member.", unit: .seconds,
            labels: ["peer"],
            sampledBy: {
                cluster.status?.links.compactMap { link in
                    link.roundTrip.map { MetricSample([cluster.name(of: link.node)], Double($0.nanoseconds) / 1e9) }
                } ?? []
            })
        registry.counters(
            "amas_raft_messages_dropped_total",
            help: "Frames to a member dropped because its send queue was full or its link went down.",
            labels: ["peer"],
            sampledBy: {
                cluster.status?.links.map { MetricSample([cluster.name(of: $0.node)], Double($0.framesDropped)) } ?? []
            })
    }

    private func registerMembers(_ cluster: Cluster) {
        registry.info(
            "amas_fsm_hash_info", help: "State hash at a log index; nodes that report the same index must agree.",
            labels: ["index", "hash"],
            sampledBy: { cluster.comparableHash.map { ["\($0.index)", "\($0.hash)"] } })
        registry.gauges(
            "amas_cluster_members", help: "Members as seen by the leader, or by this node if there is no leader.",
            labels: ["state", "role"],
            sampledBy: {
                guard let members = cluster.status?.members.members else { return [] }
                let state = cluster.state
                return MemberStatus.Condition.allCases.flatMap { condition in
                    MemberStatus.Role.allCases.map { role in
                        MetricSample(
                            ["\(condition)", "\(role)"],
                            Double(members.count { $0.role == role && $0.condition(in: state) == condition }))
                    }
                }
            })
        registry.gauge(
            "amas_cluster_failure_tolerance",
            help:
                """
                Additional voter failures that the cluster tolerates; negative if the quorum needs a lost or lagging \
                voter.
                """,
            sampledBy: { cluster.status.map { Double($0.members.failureTolerance) } })
        registry.gauge(
            "amas_cluster_diverged_members", help: "Members with a state hash mismatch against this node.",
            sampledBy: { Double(cluster.dissenters.count) })
    }

    private func registerAudit(_ cluster: Cluster) {
        registry.gauge(
            "amas_audit_chain_length", help: "Records in the audit chain.",
            sampledBy: { Double(cluster.state.auditHead.number) })
        registry.gauge(
            "amas_audit_records_pending", help: "Audit records not yet written to PostgreSQL.",
            sampledBy: {
                let head = cluster.state.auditHead
                return Double(head.number) - Double(head.persistedNumber)
            })
    }

    private func registerTasks(_ cluster: Cluster) {
        registry.gauges(
            "amas_tasks", help: "Tasks in the replicated state by status.", labels: ["status"],
            sampledBy: {
                let counts = cluster.state.counts
                return TaskStatus.allCases.map { MetricSample([$0.name], Double(counts[$0])) }
            })
        registry.gauges(
            "amas_state_rows", help: "Rows of each table of the replicated state.", labels: ["table"],
            sampledBy: { cluster.state.rowCounts.map { MetricSample([$0.key], Double($0.value)) } })
        registry.gauge(
            "amas_executor_slots", help: "Tasks that this node can run at once.",
            sampledBy: { Double(cluster.configuration.slots) })
        registry.gauge(
            "amas_task_queue_depth", help: "Tasks waiting for an executor slot.",
            sampledBy: { Double(cluster.state.counts.queued) })
        registry.gauge(
            "amas_outbox_pending", help: "Tasks not yet written to PostgreSQL.",
            sampledBy: { Double(cluster.state.outboxCount) })
        registry.gauge(
            "amas_outbox_oldest_age_seconds", help: "Age of the oldest change not yet written to PostgreSQL.",
            unit: .seconds,
            sampledBy: {
                let state = cluster.state
                guard let oldest = state.outbox(limit: 1, byteLimit: .max).first,
                    let changed = state.task(oldest.key)?.record.updatedWall
                else { return 0 }
                return max(0, Double(WallTime.system().microsecondsSince1970) - Double(changed)) / 1e6
            })
        registry.gauge(
            "amas_outbox_bytes", help: "Bytes not yet written to PostgreSQL.", unit: .bytes,
            sampledBy: { Double(cluster.state.outboxBytes) })
        registry.gauge(
            "amas_admission_used_ratio", help: "Share of admission_limit_bytes that is used.", unit: .ratio,
            sampledBy: { Double(cluster.state.admittedBytes) / Double(cluster.state.settings.admissionLimitBytes) })
        registry.gauge(
            "amas_revoked_tasks", help: "Tasks that are held because their user or API key was revoked.",
            sampledBy: { Double(cluster.state.revokedTaskCount) })
        registry.gauge(
            "amas_conversations", help: "Conversations in the replicated state.",
            sampledBy: { Double(cluster.state.conversationCount) })
        registry.gauge(
            "amas_conversation_queued_turns", help: "Turns that wait for an earlier turn of their conversation.",
            sampledBy: { Double(cluster.state.queuedTurnCount) })
        registry.gauge(
            "amas_conversation_budget_used_ratio", help: "Share of the memory budget of conversations that is used.",
            unit: .ratio,
            sampledBy: {
                let state = cluster.state
                return Double(state.conversationBytes) / Double(max(1, state.conversationLimitBytes))
            })
    }
}
