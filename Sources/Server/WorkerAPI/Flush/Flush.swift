import APICore
import ClusterState
import Orchestration

/// Runs the handlers of a flush up to their commands, and commits those together (`design/flushes.md`).
struct Flush {
    typealias Handler = @Sendable () async throws(Problem) -> Answer
    typealias Response = Result<Answer, Problem>

    private struct Running {
        let place: BatchPlace
        let task: Task<Response, Never>
    }

    /// The operations of one lease.
    private struct Chain {
        let number: UInt32
        var uncommitted: [FlushOperation] = []
        var last: Running?
    }

    /// No further operation starts once the results have this size.
    private static let responseBytes = 8 << 20
    private static let skipped = Problem(
        .skipped, "an earlier operation of this lease has failed, or the response is full; send this one again")

    private let cluster: any ClusterService
    private let tenant: String
    private let executor: LoopExecutor?
    private var chains: [String: Chain] = [:]
    private var failedChains: Set<UInt32> = []
    private var running: [Running] = []
    private var bytes = 0
    /// One for each handler up to the last commit.
    private(set) var responses: [Response] = []

    init(cluster: any ClusterService, tenant: String, executor: LoopExecutor?) {
        self.executor = executor
        self.cluster = cluster
        self.tenant = tenant
    }

    /// Runs the only handler of a flush. Its command needs no batch, and so it needs no task of its own.
    static func response(ofLone handler: Handler) async -> Response {
        let place = BatchPlace(chain: 0)
        place.close()
        return await BatchPlace.$current.withValue(place) { await response(of: handler, at: place) }
    }

    private static func response(of handler: Handler, at place: BatchPlace) async -> Response {
        defer { place.close() }
        do throws(Problem) {
            return .success(try await handler())
        } catch {
            return .failure(place.isSkipped ? skipped : error)
        }
    }

    mutating func add(_ operation: FlushOperation, _ handler: @escaping Handler) async {
        if chains[operation.lease]?.uncommitted.contains(where: operation.mustFollowCommit) == true { await commit() }
        var chain = chains.removeValue(forKey: operation.lease) ?? Chain(number: UInt32(chains.count))
        if await hasFailed(chain) || bytes > Self.responseBytes {
            start(inChain: chain.number) { () throws(Problem) in throw Self.skipped }
        } else {
            start(inChain: chain.number, handler)
        }
        chain.last = running.last
        chain.uncommitted.append(operation)
        chains[operation.lease] = chain
    }

    /// It starts after the other handlers have proposed, so that it reserves no step while one of them is slow.
    mutating func addClaim(_ handler: @escaping Handler) async {
        for element in running { _ = await element.place.command() }
        start(inChain: UInt32(chains.count), handler)
    }

    mutating func commit() async {
        await cluster.commit(running.map(\.place), tenant: tenant)
        var brokenChains: Set<UInt32> = []
        for element in running {
            var response = await element.task.value
            // A repeated operation proposes nothing, so apply could not skip it.
            if brokenChains.contains(element.place.chain), await element.place.command() == nil {
                response = .failure(Self.skipped)
            }
            if Self.isFailure(response) { brokenChains.insert(element.place.chain) }
            bytes += (try? response.get().body.count) ?? 0
            responses.append(response)
        }
        running = []
        failedChains.formUnion(brokenChains)
        chains = chains.mapValues { Chain(number: $0.number) }
    }

    /// Waits for the chain's last handler to propose. If its command is rejected later, apply skips the next ones.
    private func hasFailed(_ chain: Chain) async -> Bool {
        if failedChains.contains(chain.number) { return true }
        guard let last = chain.last, await last.place.command() == nil else { return false }
        return Self.isFailure(await last.task.value)
    }

    /// An ended lease does not count: the completion of a repeated flush must still get its 204.
    private static func isFailure(_ response: Response) -> Bool {
        if case .failure(let problem) = response { problem.code != .staleLease } else { false }
    }

    private mutating func start(inChain chain: UInt32, _ handler: @escaping Handler) {
        let place = BatchPlace(chain: chain)
        let task = BatchPlace.$current.withValue(place) {
            Task(executorPreference: executor) { await Self.response(of: handler, at: place) }
        }
        running.append(Running(place: place, task: task))
    }
}
