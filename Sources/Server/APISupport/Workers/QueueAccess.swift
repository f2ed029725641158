package import APICore
package import Access
package import ClusterState

/// What a caller may do with worker queues. A queue belongs to the teams of its agents.
package struct QueueAccess {
    /// No agent can have this ID. An empty list would stand for all agents.
    private static let noAgent = "-"

    private let caller: Principal
    private let agents: [AgentView]

    package init(_ caller: Principal, in state: ClusterState) {
        self.caller = caller
        agents = caller.scope == nil ? [] : state.agents(tenant: caller.tenant)
    }

    package func shows(_ queue: String) -> Bool {
        caller.scope == nil || agents(on: queue).contains { $0.isUsable(in: caller.scope) }
    }

    /// A queue without agents is free for any team. One that teams shared before they were separated has several owners.
    /// - Parameter isExclusive: whether the caller must control all of its agents.
    package func requireControl(of queue: String, isExclusive: Bool = true) throws(Problem) {
        let owners = agents(on: queue).map(\.ownership)
        guard owners.allSatisfy(caller.reaches) || !isExclusive && owners.contains(where: caller.reaches) else {
            throw Problem(.forbidden, "the queue \(queue) belongs to another team")
        }
    }

    /// Limits a claim to the caller's agents. A queue can still hold steps of an agent that has moved to another one.
    package func restricting(_ claim: JobsClaimed) throws(Problem) -> JobsClaimed {
        guard caller.scope != nil else { return claim }
        for queue in claim.queues { try requireControl(of: queue, isExclusive: false) }
        let own = agents.filter { !$0.record.spec.queue.isEmpty && caller.reaches($0.record.ownership) }.map(\.id)
        var restricted = claim
        restricted.agents = claim.agents.isEmpty ? own : claim.agents.filter(own.contains)
        if restricted.agents.isEmpty { restricted.agents = [Self.noAgent] }
        return restricted
    }

    private func agents(on queue: String) -> [AgentRecord] { agents.map(\.record).filter { $0.spec.queue == queue } }
}
