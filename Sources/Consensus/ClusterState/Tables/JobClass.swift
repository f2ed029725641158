/// The jobs of a queue that the same workers can run. It is an object, because every key of `JobIndex` has one.
public final class JobClass: Hashable, Comparable, Sendable {
    /// The tenant and the queue's name.
    let queue: BytesKey
    /// Empty for jobs that were offered before `ClusterState.journalSince`.
    let agent: [UInt8]
    fileprivate let needsProtocolTwo: Bool
    fileprivate let isTurn: Bool
    let kind: JobKindCode
    let version: [UInt8]

    init(_ job: JobRecord, tenant: String) {
        queue = BytesKey([tenant.utf8, job.queue.utf8])
        agent = Array(job.agent.utf8)
        needsProtocolTwo = job.needsProtocolTwo
        isTurn = job.isTurn
        kind = job.kindCode
        version = Array(job.version.utf8)
    }

    /// Sorts before all other classes of the queue.
    init(firstOf queue: BytesKey) {
        self.queue = queue
        agent = []
        needsProtocolTwo = false
        isTurn = false
        kind = .bound
        version = []
    }

    public func hash(into hasher: inout Hasher) {
        hasher.combine(queue.bytes)
        hasher.combine(agent)
        hasher.combine(needsProtocolTwo)
        hasher.combine(isTurn)
        hasher.combine(kind)
        hasher.combine(version)
    }

    public static func == (left: JobClass, right: JobClass) -> Bool {
        if left === right { return true }
        return left.queue == right.queue && Bytes.equal(left.agent, right.agent) && left.kind == right.kind
            && Bytes.equal(left.version, right.version) && left.isTurn == right.isTurn
            && left.needsProtocolTwo == right.needsProtocolTwo
    }

    public static func < (left: JobClass, right: JobClass) -> Bool {
        if left === right { return false }
        if left.queue != right.queue { return left.queue < right.queue }
        if !Bytes.equal(left.agent, right.agent) { return Bytes.precedes(left.agent, right.agent) }
        if left.kind != right.kind { return left.kind.rawValue < right.kind.rawValue }
        if !Bytes.equal(left.version, right.version) { return Bytes.precedes(left.version, right.version) }
        if left.isTurn != right.isTurn { return right.isTurn }
        return !left.needsProtocolTwo && right.needsProtocolTwo
    }
}

/// The jobs that one worker can run.
public struct JobFilter: Sendable {
    /// Empty for all agents.
    private let agents: Set<[UInt8]>
    private let isProtocolTwo: Bool
    private let supportsDryReplay: Bool
    private let supportsBacktests: Bool
    private let takesOnlyBacktests: Bool
    private let supportsConversations: Bool
    let version: String

    public init(_ claim: JobsClaimed) {
        agents = Set(claim.agents.map { Array($0.utf8) })
        isProtocolTwo = claim.isProtocolTwo
        supportsDryReplay = claim.supportsDryReplay
        supportsBacktests = claim.supportsBacktests
        takesOnlyBacktests = claim.takesOnlyBacktests
        supportsConversations = claim.supportsConversations
        version = claim.version
    }

    /// - Parameter state: its deployments decide the version of the steps that have not started.
    public func accepts(_ jobClass: JobClass, in state: ClusterState) -> Bool {
        guard supportsDryReplay || jobClass.kind != .dryReplay else { return false }
        guard supportsBacktests || jobClass.kind != .backtest else { return false }
        guard !takesOnlyBacktests || jobClass.kind == .backtest else { return false }
        guard supportsConversations || !jobClass.isTurn else { return false }
        let required = state.requiredVersion(of: jobClass)
        guard required.isEmpty || Bytes.equal(required, version) else { return false }
        guard isProtocolTwo || !jobClass.needsProtocolTwo else { return false }
        return agents.isEmpty || jobClass.agent.isEmpty || agents.contains(jobClass.agent)
    }
}
