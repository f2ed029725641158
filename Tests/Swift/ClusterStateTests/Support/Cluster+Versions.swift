import ClusterState
import SwiftProtobuf
import Testing

extension Cluster {
    /// The agent of `TaskSpec.simple` runs on the queue q, with the prompt "first".
    static func withVersions(
        limits: Limits = .version1, version: UInt32 = ClusterState.workerVersionsSince
    ) throws -> Cluster {
        var cluster = try Cluster(nodes: 0, limits: limits, version: version)
        try cluster.join(1, version: ClusterState.workerVersionsSince)
        try cluster.setPrompt("first")
        return cluster
    }

    mutating func setPrompt(_ prompt: String) throws {
        #expect(try request(state.editing("code_analysis", queue: "q", prompt: prompt)).rejection == nil)
    }

    mutating func claim(version: String, supportsDryReplay: Bool = true) throws -> StepHolder? {
        try claim { claim in
            claim.isProtocolTwo = true
            claim.version = version
            claim.supportsDryReplay = supportsDryReplay
        }
    }

    mutating func lease(version: String) throws -> StepHolder {
        let holder = try claim(version: version)
        return try #require(holder)
    }

    /// The IDs of all tasks that a worker of this version gets.
    mutating func drain(version: String) throws -> [String] {
        var ids: [String] = []
        while let holder = try claim(version: version) { ids.append(holder.taskID) }
        return ids
    }

    func prompt(of id: String) throws -> String? { state.instructions(ofStep: 0, of: try task(id))?.prompt }

    var versionCounts: [String: VersionCounts] { state.versionCounts(tenant: "default", queue: "q") }

    var keptPrompts: Int? { state.rowCounts.first { $0.key == "instructions" }?.value }
}

extension ClusterState {
    /// The command that creates or changes an agent.
    func editing(_ id: String, queue: String, prompt: String) -> Command.OneOf_Body {
        guard case .agentDefined(var command) = Command.OneOf_Body.defining(id, queue: queue) else {
            preconditionFailure("it defines an agent")
        }
        command.spec.prompt = prompt
        command.observedRevision = agent(tenant: "default", id: id)?.record.revision ?? 0
        return .agentDefined(command)
    }
}

extension Command.OneOf_Body {
    static func deploying(_ version: String, percent: UInt32 = 100, on queue: String = "q", isRollback: Bool = false)
        -> Self
    {
        var command = QueueDeployed()
        command.queue = queue
        command.version = version
        command.percent = percent
        command.isRollback = isRollback
        return .queueDeployed(command)
    }

    static func moving(_ task: TaskView, step: UInt32 = 0, to version: String, isForced: Bool = false) -> Self {
        var command = TaskMoved()
        command.taskID = task.key.id
        command.steps = [step]
        command.version = version
        command.isForced = isForced
        command.observedSequence = task.record.lastSequence
        command.observedRunAttempt = task.record.runAttempt
        return .taskMoved(command)
    }

    static func replaying(_ id: String, step: UInt32 = 0, on version: String) -> Self {
        var command = ReplayRequested()
        command.taskID = id
        command.step = step
        command.version = version
        return .replayRequested(command)
    }

    static func reporting(_ outcome: ReplayOutcomeCode, by holder: StepHolder) -> Self {
        var command = ReplayReported()
        command.holder = holder
        command.outcomeCode = outcome
        return .replayReported(command)
    }
}
