import ClusterState
import SwiftProtobuf

extension Command.OneOf_Body {
    static func waiting(
        _ name: String, by holder: StepHolder, topics: [String] = [], children: [String] = [], any: Bool = false,
        milliseconds: UInt64? = nil, takes: Bool = true
    ) -> Self {
        var command = WaitRequested()
        command.holder = holder
        command.name = name
        command.call = "call"
        command.wait.topics = topics
        command.wait.children = children
        command.wait.isForAnyChild = any
        command.takesOutcome = takes
        if let milliseconds { command.timeoutMilliseconds = milliseconds }
        return .waitRequested(command)
    }

    static func suspending(_ holder: StepHolder, for names: [String]) -> Self {
        var command = StepSuspended()
        command.holder = holder
        command.names = names
        return .stepSuspended(command)
    }

    static func sending(_ text: String, on topic: String, to id: String) -> Self {
        var command = MessageSent()
        command.taskID = id
        command.topic = topic
        command.value = Payload(bytes: text.utf8)
        return .messageSent(command)
    }

    static func spawning(_ id: String, _ spec: TaskSpec, by holder: StepHolder, detached: Bool = false) -> Self {
        var command = ChildSpawned()
        command.holder = holder
        command.name = id
        command.child.taskID = id
        command.child.isDetached = detached
        command.spec = spec
        command.spec.clearParameters()
        command.spec.dependsOn = []
        return .childSpawned(command)
    }

    static func spending(_ microUSD: UInt64, on id: String) -> Self {
        var command = UsageReported()
        command.taskID = id
        command.isCurrent = true
        command.reservation = 1
        command.usage.costMicroUsd = microUSD
        return .usageReported(command)
    }

    static func reserving(_ microUSD: UInt64, by holder: StepHolder) -> Self {
        var command = BudgetReserved()
        command.holder = holder
        command.id = 1
        command.microUsd = microUSD
        command.timeoutMilliseconds = 60_000
        return .budgetReserved(command)
    }

    static func defining(_ agent: String, graceSeconds: UInt32) -> Self {
        guard case .agentDefined(var command) = defining(agent, queue: "q") else {
            preconditionFailure("it defines an agent")
        }
        command.spec.cancelGraceSeconds = graceSeconds
        return .agentDefined(command)
    }
}
