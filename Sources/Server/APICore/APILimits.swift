package import JSON

/// Every limit of this room, with its unit.
public struct APILimits: Sendable {
    // MARK: Connections

    /// Open connections, WebSockets included; more wait in the kernel's queue. It is above the sum of `sockets` and the
    /// capacity of `requestsInFlight`, so that their shares decide who is refused.
    public var connections = 30_000
    /// Connections that the kernel queues before it refuses.
    public var backlog = 4_096
    /// A connection without a request is closed after this.
    public var idleSeconds: Int64 = 75
    /// From the first byte of a request's head to the last byte of its answer, waiting included.
    public var requestSeconds: Int64 = 60
    /// All lines of a request's head.
    public var headerBytes = 16 << 10
    public var headerFields = 100
    /// How long a connection that must close stays open for the client to read the answer.
    public var lingerMilliseconds: Int64 = 500

    // MARK: TLS and HTTP/2

    public var handshakeSeconds: Int64 = 10
    /// Requests at once on one connection.
    public var streams = 100
    /// Requests that a client may take back on one connection within `streamResetSeconds`; then it is closed
    /// (CVE-2023-44487).
    public var streamResets = 200
    public var streamResetSeconds: Int64 = 30
    /// The same of frames that ask for nothing. Curl sends one with each request.
    public var controlFrames = 1_000
    public var controlFrameMilliseconds: Int64 = 100

    // MARK: Requests

    /// Requests being worked on, as a `SharedLimit`; beyond a user's share 503. Probes are exempt.
    public var requestsInFlight = 4_096
    public var bodyBytes = 1 << 20
    /// Of a question to a model: a million tokens and more.
    public var promptBytes = 32 << 20
    /// The bodies of all model requests in progress on this node.
    public var promptBytesInFlight = 512 << 20
    /// The large bodies and values of all other requests together. Each needs several times its size in memory.
    public var valueBytesInFlight = 128 << 20
    /// Bodies between this size and a large one have a second pool of `valueBytesInFlight`.
    var uncountedBodyBytes: Int { 16 << 10 }
    public var promptValues = 4 << 20
    /// `parameters` of a task or a step, as JSON text.
    public var parametersBytes = 1 << 20
    public var jsonDepth = 64
    public var jsonStringBytes = 1 << 20
    public var jsonValues = 65_536
    public var queryItems = 32
    /// The most that `Prefer: wait` can ask for.
    public var waitSeconds: UInt64 = 30
    /// Requests that wait for a task, as a `SharedLimit`; beyond a user's share they are answered at once.
    public var waiters = 2_048
    public var idempotencyKeyBytes = 255

    /// Pairs of a caller and a route whose requests are counted; of more, those with the fewest are forgotten.
    public var countedRequests = 100_000
    /// Users about whose tasks the policy is asked before a list is made.
    public var policyUsers = 5_000
    /// How often a list is made again without those whose tasks turn out to be hidden.
    public var policyPasses = 10

    // MARK: Models

    /// How long the providers may take for one answer: the most that `X-Amas-Timeout` can ask for, and what holds without it.
    public var modelSeconds: Int64 = 600
    public var modelDefaultSeconds: Int64 = 120
    /// The age of a kept answer that `X-Amas-Cache` can allow.
    public var cacheSeconds: Int64 = 86_400
    /// Why an operator changes a provider.
    public var providerReasonBytes = 300
    /// Between two pieces of a streamed answer, and for all of it; then the connection is closed.
    public var streamSilenceSeconds: Int64 = 120
    public var streamSeconds: Int64 = 3_600
    /// Replaces `streamSilenceSeconds` for a conversation token, whose streams have a heartbeat every few seconds.
    public var visitorSilenceSeconds: Int64 = 20

    // MARK: Tasks

    /// In Unicode scalars, as for `descriptionCharacters`.
    public var titleCharacters = 500
    public var descriptionCharacters = 10_000
    public var targetBytes = 4_096
    public var taskTypeBytes = 64
    public var batchTasks = 5_000
    public var batchBytes = 4 << 20
    /// Tasks of one batch that are being submitted at once.
    public var batchWindow = 96
    /// Submissions that may wait for the log for longer than a burst; see `SubmissionGate`.
    public var pendingSubmissions = 512
    public var planSteps = 64
    public var stepIDBytes = 64
    public var dependencies = 64
    public var deadlineSeconds: Double = 30 * 86_400
    public var maxAttempts: Int64 = 100
    public var concurrency: Int64 = 1_000_000
    public var budgetUSD: Double = 1_000_000
    /// The name of a request, and its number.
    public var approvalRequestBytes = 300
    public var cancelReasonBytes = 1_024
    /// How often a request asks PostgreSQL about tasks that have left the live state, while it has not caught up; with a pause
    /// before each time but the first.
    public var evidenceReads = 20
    public var evidencePauseMilliseconds: Int64 = 100
    public var pageDefault = 100
    public var pageMaximum = 1_000
    /// How far into a list an offset reaches, as for PostgreSQL.
    public var pageOffset = 1_000_000
    /// A page of the live state ends when its tasks have this many bytes.
    public var pageBytes = 16 << 20

    // MARK: Analytics

    /// The time that counts where a client names none.
    public var figuresDays: Int64 = 30
    public var figuresBuckets: Int64 = 1_000
    /// Of the runs of one agent only the last ones count where the agent itself is read: that must be quick.
    public var figuresRuns = 10_000

    // MARK: Members

    public var memberNameBytes = 128
    public var memberAddressBytes = 256

    // MARK: Agents that clients make

    public var agentIDBytes = 64
    public var agentNameBytes = 128
    public var agentDescriptionBytes = 4_096
    public var agentPromptBytes = 16 << 10
    public var agentTools = 32
    public var agentTaskTypes = 16
    public var agentTurns: Int64 = 200

    // MARK: Users and what they show

    public var userNameBytes = 64
    public var displayNameBytes = 128
    public var emailBytes = 256
    public var passwordBytes = 1_024
    public var tokenBytes = 4_096
    public var secretBytes = 16 << 10
    public var keyTitleBytes = 128
    /// Ten years; a key without a lifetime has no end.
    public var keyLifetimeSeconds: Int64 = 10 * 365 * 86_400
    /// How long others may keep the public keys of access tokens.
    public var keySetSeconds = 300

    /// Records of the audit chain that one page looks at in the live state.
    public var auditScan: UInt64 = 10_000

    // MARK: WebSockets and event streams

    /// Clients that listen to the node.
    public var sockets = 20_000
    /// Of one user, and of each of its keys. The operator's own key has no limit.
    public var socketsPerUser = 100
    /// Clients that may come at once, and how many a second after that; the others get 503.
    public var socketBurst = 500
    public var socketsPerSecond: Double = 500
    /// The longest that these are told to wait.
    public var returnSeconds: UInt64 = 5
    /// Before its credential ends, a client is told.
    public var expiryNoticeSeconds: Int64 = 60
    /// What is wrong with a body and named in the answer.
    public var problems = 100
    public var socketMessageBytes = 64 << 10
    public var socketFragments = 64
    public var subscriptionsPerSocket = 128
    /// Task types that the filter of a subscription names.
    public var filterTaskTypes = 32
    /// Messages that a client may send at once, and how fast that allowance returns.
    public var socketMessageBurst = 256
    public var socketMessagesPerSecond: Double = 20
    /// What waits for one client; then it is closed with 1013.
    public var socketQueueBytes = 1 << 20
    /// What waits for all clients of the node; then the one that asks for more is closed.
    public var nodeQueueBytes = 128 << 20
    public var eventBytes = 64 << 10
    public var heartbeatSeconds: Int64 = 20
    /// Between two signs of life in an event stream in which nothing happens.
    public var streamHeartbeatSeconds: Int64 = 15
    /// After which a client comes back whose event stream has broken off.
    public var retryMilliseconds: Int64 = 1_000
    /// A client that stays silent through this many heartbeats is gone.
    public var silentHeartbeats = 2
    /// A WebSocket without a subscription is closed after this many.
    public var idleHeartbeats = 15
    /// How often it is looked whether clients may still listen.
    public var accessCheckMilliseconds: Int64 = 500
    /// Events taken from the state at once, and looked at while a client is replayed to.
    public var eventsPerPass = 128
    public var eventsScannedPerPass = 4_096
    /// Passes that one event loop may be behind before the hub waits for it.
    public var passesAhead = 4
    /// Live tasks in the snapshot of a channel.
    public var snapshotTasks = 100
    /// Tasks whose last progress tick is remembered.
    public var progressTasks = 10_000
    /// Over which WebSockets are closed when the node drains.
    public var drainSpreadMilliseconds: Int64 = 3_000
    /// What clients are told to wait at most before they come back.
    public var reconnectMilliseconds: Int64 = 10_000
    /// For the other side's close frame.
    public var closeMilliseconds: Int64 = 2_000

    public init() {}
}

extension APILimits {
    package var json: JSONLimits {
        var limits = JSONLimits()
        limits.depth = jsonDepth
        limits.stringBytes = jsonStringBytes
        limits.values = jsonValues
        return limits
    }

    /// Prompts are long: a string may fill the body.
    package var promptJSON: JSONLimits {
        var limits = json
        limits.stringBytes = promptBytes
        // A token array has a value for every few bytes.
        limits.values = promptValues
        limits.takesNUL = true
        return limits
    }
}
