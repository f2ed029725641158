import ClusterState
import FoundationEssentials
import Raft
import SwiftProtobuf

// Some of the workers' tasks emit an item, call a model, get a message, start a child, join it and receive the message. Each process proposes a
// message and a child of its own, so the log has to choose.
extension Process {
    private static let topic = "topic"

    /// Nil when the step can complete.
    func nextDurableCall(_ holder: StepHolder, of key: TaskKey) -> Command.OneOf_Body? {
        guard let task = machine.task(key), task.record.createdRevision.isMultiple(of: 3) else { return nil }
        if machine.streamEnd(of: key) == 0 { return item(by: holder) }
        let unique = "\(id)-\(boot.rawValue)-\(proposals.next)"
        if let call = modelCall(by: holder, of: key) { return call }
        guard let child = machine.checkpoint("spawn", of: key, step: 0)?.child else {
            return machine.mailbox(of: key).isEmpty
                ? message(unique, to: key) : spawn(unique, by: holder, like: task.spec)
        }
        return wait("join", .with { $0.children = [child.taskID] }, holder, task)
            ?? wait("receive", .with { $0.topics = [Self.topic] }, holder, task)
    }

    /// The first lease stores the response, and each later one takes it.
    private func modelCall(by holder: StepHolder, of key: TaskKey) -> Command.OneOf_Body? {
        var caller = ModelCaller()
        caller.leaseSha256 = holder.leaseSha256
        caller.callID = "call"
        guard let match = machine.modelResponse(to: "model", for: caller, of: key, step: 0) else {
            var command = ModelResponseSaved()
            command.checkpoint.holder = holder
            command.checkpoint.name = "model"
            command.checkpoint.value = Payload(bytes: "\(id)".utf8)
            command.checkpoint.details.modelCaller = caller
            return .modelResponseSaved(command)
        }
        var command = ModelResponseTaken()
        command.holder = holder
        command.request = "model"
        command.caller = caller
        return match.kind == .repeated ? nil : .modelResponseTaken(command)
    }

    private func item(by holder: StepHolder) -> Command.OneOf_Body {
        var write = StreamWrite()
        write.holder = holder
        write.part = "part"
        write.values = Data("\(id)\n".utf8)
        write.ends = true
        return .streamsWritten(.with { $0.writes = [write] })
    }

    private func message(_ text: String, to key: TaskKey) -> Command.OneOf_Body {
        var command = MessageSent()
        command.taskID = key.id
        command.topic = Self.topic
        command.value = Payload(bytes: text.utf8)
        return .messageSent(command)
    }

    private func spawn(_ suffix: String, by holder: StepHolder, like parent: TaskSpec) -> Command.OneOf_Body {
        var command = ChildSpawned()
        command.holder = holder
        command.name = "spawn"
        command.child.taskID = "child-\(suffix)"
        command.spec = parent
        command.spec.clearParameters()
        command.spec.steps[0].queue = ""
        return .childSpawned(command)
    }

    private func wait(_ name: String, _ wait: WaitRecord, _ holder: StepHolder, _ task: TaskView) -> Command.OneOf_Body?
    {
        if let stored = machine.checkpoint(name, of: task.key, step: 0) {
            guard stored.details.contentCode == .pending else { return nil }
            if !machine.isReady(stored.wait, of: task, atWall: 0) {
                var command = StepSuspended()
                command.holder = holder
                command.names = [name]
                return .stepSuspended(command)
            }
        }
        var command = WaitRequested()
        command.holder = holder
        command.name = name
        command.wait = wait
        command.takesOutcome = true
        return .waitRequested(command)
    }
}
