/// The jobs of a queue that the same workers can run.
public struct JobClass: Hashable, Comparable, Sendable {
    /// The tenant and the queue's name.
    let queue: BytesKey
    /// Empty for jobs that were offered before `ClusterState.journalSince`.
    let agent: [UInt8]
    fileprivate let needsProtocolTwo: Bool

    init(_ job: JobRecord, tenant: String) {
        queue = BytesKey([tenant.utf8, job.queue.utf8])
        agent = Array(job.agent.utf8)
        needsProtocolTwo = job.needsProtocolTwo
    }

    /// Sorts before all other classes of the queue.
    init(firstOf queue: BytesKey) {
        self.queue = queue
        agent = []
        needsProtocolTwo = false
    }

    public func hash(into hasher: inout Hasher) {
        hasher.combine(queue.bytes)
        hasher.combine(agent)
        hasher.combine(needsProtocolTwo)
    }

    public static func < (left: JobClass, right: JobClass) -> Bool {
        if left.queue != right.queue { return left.queue < right.queue }
        if !Bytes.equal(left.agent, right.agent) { return Bytes.precedes(left.agent, right.agent) }
        return !left.needsProtocolTwo && right.needsProtocolTwo
    }
}

/// The jobs that one worker can run.
public struct JobFilter: Sendable {
    static let all = JobFilter(agents: [], isProtocolTwo: true)

    /// Empty for all agents.
    private let agents: Set<[UInt8]>
    private let isProtocolTwo: Bool

    public init(agents: [String], isProtocolTwo: Bool) {
        self.agents = Set(agents.map { Array($0.utf8) })
        self.isProtocolTwo = isProtocolTwo
    }

    public init(_ claim: JobsClaimed) { self.init(agents: claim.agents, isProtocolTwo: claim.isProtocolTwo) }

    public func accepts(_ jobClass: JobClass) -> Bool {
        guard isProtocolTwo || !jobClass.needsProtocolTwo else { return false }
        return agents.isEmpty || jobClass.agent.isEmpty || agents.contains(jobClass.agent)
    }
}
