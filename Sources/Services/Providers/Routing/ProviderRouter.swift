public import Cache
public import Egress
import FoundationEssentials
public import Logging
import Synchronization

/// Asks models through a chain of providers, so that a request is answered as long as one of them works.
///
/// `complete`, `stream` and `embed` are for callers; `ProviderRouter+Cluster` is how the routers of all nodes act as one.
public final class ProviderRouter: Sendable {
    struct State: Sendable {
        var board: ProviderBoard
        var settings: RouterSettings
        var cache: ResponseCache
        var learned: [DeploymentID: LearnedQuirks] = [:]
        var budgets: BudgetKeeper
        var usageObserver: (@Sendable (UsageRecord) -> Void)?
        var history = UsageHistory()
        var payerCosts = CostRounder<Payer>()
        var taskCosts = CostRounder<String>()
        var hedges = HedgeAllowance()
        /// Requests one after the other to which nobody had an answer. When providers fail alike no circuit opens, so that requests must
        /// not use up their time in vain.
        var fruitlessRequests = 0
    }

    /// What the room above supplies.
    public struct Hooks: Sendable {
        /// Every request passes here before it leaves, for each provider that it goes to: what comes back is sent.
        public var outgoing: @Sendable (ChatRequest, ProviderID) throws(ProviderFailure) -> ChatRequest
        /// Whether a provider may receive what cannot be redacted: images and token arrays.
        public var acceptsOpaqueContent: @Sendable (ProviderID) -> Bool
        /// The current state of the log. It is called under the router's lock.
        public var spendingLog: @Sendable () -> any SpendingLog
        /// Calls wait for a budget, so `planBudgets` may have something to do. Must not wait.
        public var budgetIsAwaited: @Sendable () -> Void
        /// A call is reserved or booked, so `isBudgetKeeperIdle` may have become false. Must not wait.
        public var spendingChanged: @Sendable () -> Void
        /// Something that all nodes should know. Called on the thread that found out: must not wait.
        public var notice: @Sendable (ProviderNotice) -> Void
        /// Called wherever something is to be counted: must not wait.
        public var observe: @Sendable (RouterEvent) -> Void

        public init(
            outgoing: @escaping @Sendable (ChatRequest, ProviderID) throws(ProviderFailure) -> ChatRequest = {
                (request, _) throws(ProviderFailure) in request
            },
            acceptsOpaqueContent: @escaping @Sendable (ProviderID) -> Bool = { _ in true },
            spendingLog: @escaping @Sendable () -> any SpendingLog = { EmptySpendingLog() },
            budgetIsAwaited: @escaping @Sendable () -> Void = {},
            spendingChanged: @escaping @Sendable () -> Void = {},
            notice: @escaping @Sendable (ProviderNotice) -> Void = { _ in },
            observe: @escaping @Sendable (RouterEvent) -> Void = { _ in }
        ) {
            self.outgoing = outgoing
            self.acceptsOpaqueContent = acceptsOpaqueContent
            self.spendingLog = spendingLog
            self.budgetIsAwaited = budgetIsAwaited
            self.spendingChanged = spendingChanged
            self.notice = notice
            self.observe = observe
        }
    }

    let client: EgressClient
    let limits: ProviderLimits
    let hooks: Hooks
    let logger: Logger
    let state: Mutex<State>
    let alarms = AlarmClock()
    let keyProbes = KeyProbes()
    let keyFiles = KeyFileReader()

    /// The client's policy must list every provider's ``ProviderConfiguration/endpoint``.
    /// - Parameter run: which run of which node this is.
    public init(
        _ providers: [ProviderConfiguration], settings: RouterSettings = RouterSettings(), run: NodeRun,
        client: EgressClient, hooks: Hooks = Hooks(), limits: ProviderLimits = ProviderLimits(), logger: Logger
    ) {
        self.client = client
        self.limits = limits
        self.hooks = hooks
        self.logger = logger
        state = Mutex(
            State(
                board: ProviderBoard(Self.ordered(providers), policy: settings.breaker, run: run, at: .now),
                settings: settings, cache: ResponseCache(capacityBytes: settings.cacheBytes, logger: logger),
                budgets: BudgetKeeper(node: run.node, boot: run.boot)))
    }

    /// Another configuration, from the next request on. What is known of providers that stay as they are is kept.
    public func reload(_ providers: [ProviderConfiguration], settings: RouterSettings) {
        state.withLock { state in
            state.board.replace(Self.ordered(providers), policy: settings.breaker, at: .now)
            state.cache.resize(to: settings.cacheBytes)
            state.settings = settings
            state.learned = [:]
        }
    }

    /// Stores opted-in responses in the node's cache, so that nodes with the same Redis share them. Until this is
    /// called they stay in the router's own memory.
    /// - Parameter scope: returns the cluster's ID, which separates clusters that use the same Redis.
    public func shareResponses(through cache: TieredCache, scope: @escaping @Sendable () -> String) {
        state.withLock { $0.cache = ResponseCache(cache, capacityBytes: $0.settings.cacheBytes, scope: scope) }
    }

    /// The best tier first, within a tier as configured.
    private static func ordered(_ providers: [ProviderConfiguration]) -> [ProviderConfiguration] {
        providers.enumerated().sorted { ($0.element.tier, $0.offset) < ($1.element.tier, $1.offset) }.map(\.element)
    }
}

/// What one node has learned and all should know.
public enum ProviderNotice: Sendable, Hashable {
    /// A provider has failed, or works again: its circuit may have to open.
    case outcome
    /// The provider asks that the key be left alone for so long.
    case keyLimited(ProviderID, key: UInt64, Duration)
    /// The provider has refused a probe with the key.
    case keyRefused(ProviderID, key: UInt64, CredentialProblem, String)
    /// A disabled key has passed a probe.
    case keyAccepted(ProviderID, key: UInt64)
}
