/// Everything that is replicated, hashed and carried by snapshots. `Indexes` is computed from it.
struct Tables: Sendable {
    var cluster = Table<SingleKey, Row<ClusterRecord>>(.cluster)
    var nodes = Table<NumberKey, Row<NodeRecord>>(.nodes)
    var sessions = Table<SessionKey, Row<SessionRecord>>(.sessions)
    var outcomes = Table<OutcomeKey, Row<OutcomeRecord>>(.outcomes)
    var idempotency = Table<BytesKey, PackedRow<IdempotencyRecord>>(.idempotency)
    var specs = Table<TaskKey, TaskRow<TaskSpec>>(.specs)
    var tasks = Table<TaskKey, Row<TaskRecord>>(.tasks)
    var steps = Table<StepKey, TaskRow<StepRecord>>(.steps)
    var results = Table<TaskKey, TaskRow<ResultRecord>>(.results)
    var tombstones = Table<TaskKey, TombstoneRow>(.tombstones)
    var buckets = Table<NumberKey, Row<EvictionBucketRecord>>(.buckets)
    var events = RingTable<EventOffset, EventRecord>(.events)
    var flows = Table<BytesKey, Row<FlowRecord>>(.flows)
    var priorities = Table<NumberKey, Row<PriorityRecord>>(.priorities)
    var work = Table<WorkKey, Row<WorkRecord>>(.work)
    var totals = Table<SingleKey, Row<TotalsRecord>>(.totals)
    var members = Table<NumberKey, Row<MemberRecord>>(.members)
    var uploads = Table<UploadKey, Row<UploadRecord>>(.uploads)
    var providers = Table<BytesKey, Row<ProviderRecord>>(.providers)
    var spending = Table<BytesKey, Row<SpendingRecord>>(.spending)
    var agents = Table<BytesKey, Row<AgentRecord>>(.agents)
    var deadLetters = Table<TaskKey, Row<DeadLetterRecord>>(.deadLetters)
    var users = Table<BytesKey, Row<UserRecord>>(.users)
    var credentials = Table<BytesKey, Row<CredentialRecord>>(.credentials)
    var audit = RingTable<NumberKey, AuditRecord>(.audit)
    var auditChain = Table<SingleKey, Row<AuditChainRecord>>(.auditChain)
    var examples = RingTable<NumberKey, ExampleRecord>(.examples)
    var feedback = Table<TaskKey, PackedRow<FeedbackRecord>>(.feedback)
    var models = Table<SingleKey, Row<ModelCheckpoint>>(.models)
    var secrets = Table<BytesKey, Row<SecretRecord>>(.secrets)
    var documents = Table<BytesKey, Row<DocumentRecord>>(.documents)
    var deletions = Table<TaskKey, Row<DeletionRecord>>(.deletions)
    var checkpoints = Table<CheckpointKey, PackedRow<CheckpointRecord>>(.checkpoints)
    var revocations = Table<BytesKey, Row<RevocationRecord>>(.revocations)
    var queues = Table<BytesKey, Row<QueueRecord>>(.queues)
    var streams = Table<StreamKey, Row<StreamRecord>>(.streams)
    var folds = Table<TaskKey, PackedRow<FoldRecord>>(.folds)
    var instructions = Table<BytesKey, Row<Instructions>>(.instructions)
    var replays = Table<NumberKey, Row<ReplayRecord>>(.replays)
    var backtests = Table<NumberKey, Row<BacktestRecord>>(.backtests)
    var budgets = Table<TaskKey, Row<BudgetRecord>>(.budgets)
    var reservations = Table<NumberKey, Row<ReservationRecord>>(.reservations)
    var runningSpending = Table<BytesKey, Row<RunningSpendingRecord>>(.runningSpending)
    var conversationTokens = Table<NumberKey, Row<ConversationTokenRecord>>(.conversationTokens)
    var conversations = Table<NumberKey, Row<ConversationRecord>>(.conversations)
    var turns = Table<ConversationRowKey, PackedRow<TurnRecord>>(.turns)
    var historyItems = Table<ConversationRowKey, PackedRow<HistoryItemRecord>>(.historyItems)
    var conversationArchive = Table<SingleKey, Row<ConversationArchiveRecord>>(.conversationArchive)
    var conversationTombstones = Table<ConversationDigest, Row<ConversationTombstone>>(.conversationTombstones)
    var conversationBuckets = Table<NumberKey, Row<ConversationBucket>>(.conversationBuckets)
}

extension Tables {
    /// By the name of the table.
    var rowCounts: KeyValuePairs<String, Int> {
        [
            "cluster": cluster.count, "nodes": nodes.count, "sessions": sessions.count, "outcomes": outcomes.count,
            "idempotency": idempotency.count, "specs": specs.count, "tasks": tasks.count, "steps": steps.count,
            "results": results.count, "tombstones": tombstones.count, "buckets": buckets.count, "events": events.count,
            "flows": flows.count, "priorities": priorities.count, "work": work.count, "totals": totals.count,
            "members": members.count, "uploads": uploads.count, "providers": providers.count,
            "spending": spending.count, "agents": agents.count, "dead_letters": deadLetters.count,
            "users": users.count, "credentials": credentials.count, "audit": audit.count,
            "audit_chain": auditChain.count, "examples": examples.count, "feedback": feedback.count,
            "models": models.count, "secrets": secrets.count, "documents": documents.count,
            "deletions": deletions.count, "checkpoints": checkpoints.count, "revocations": revocations.count,
            "queues": queues.count, "streams": streams.count, "instructions": instructions.count,
            "conversation_tokens": conversationTokens.count, "folds": folds.count, "backtests": backtests.count,
            "replays": replays.count, "budgets": budgets.count, "conversations": conversations.count,
            "turns": turns.count, "history_items": historyItems.count,
            "conversation_archive": conversationArchive.count, "conversation_buckets": conversationBuckets.count,
            "conversation_tombstones": conversationTombstones.count, "reservations": reservations.count,
            "running_spending": runningSpending.count,
        ]
    }

    var rowCount: Int { rowCounts.reduce(0) { $0 + $1.value } }
}
