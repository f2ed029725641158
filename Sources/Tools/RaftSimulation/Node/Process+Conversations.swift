import ClusterState
import FoundationEssentials
import Raft
import SwiftProtobuf

// Every process sends messages to the same few conversations and runs their turns. The leader moves idle ones to a
// database that sometimes loses writes, and back.
extension Process {
    private static let agent = "chat"
    private static let owner = "owner"
    static let tenant = "default"

    func actForConversations() {
        guard machine.machineVersion >= ClusterState.conversationsSince, proposals.pending.isEmpty,
            raft.lastLog.index.rawValue < machine.index.rawValue + 16
        else { return }
        guard machine.agent(tenant: Self.tenant, id: Self.agent) != nil else { return propose(definition, for: nil) }
        var commands = jobsToReport().map { report(on: $0.task.key, lease: $0.record.lease.sha256) }
        if machine.jobCounts(tenant: Self.tenant, queue: Workload.queue).waiting > 0 {
            var claim = claim
            claim.supportsConversations = true
            commands.append(.jobsClaimed(claim))
        }
        commands = flush(commands)
        if world.isDisturbed, world.random.workload.chance(perMille: 300 / world.nodes.count) {
            commands.append(clientCommand())
        }
        if raft.standing.role == .leader {
            disturbDatabase()
            if let command = world.conversationDatabase.serve(machine) { commands.append(command) }
        }
        for command in commands where isAlive { propose(command, for: nil) }
    }

    /// Detached jobs linger until two of their conversations are evicted, and then report together.
    private func jobsToReport() -> [JobView] {
        let turns = machine.leasedJobs.filter(\.task.spec.isTurn).prefix(2)
        let jobs = machine.leasedJobs.filter { !$0.task.spec.isTurn }.prefix(4)
        let evicted = jobs.map(\.task.record.lineage.conversation.name).filter(isEvicted)
        let lingers = world.isDisturbed && Set(evicted).count < 2 && world.random.workload.chance(perMille: 980)
        return lingers ? Array(turns) : Array(turns) + Array(jobs)
    }

    private func isEvicted(_ name: ConversationName) -> Bool {
        machine.conversation(named: name, tenant: Self.tenant) == nil
            && machine.mayBeArchived(name, tenant: Self.tenant)
    }

    /// Puts as many of a worker's commands into one entry as a node would.
    private func flush(_ commands: [Command.OneOf_Body]) -> [Command.OneOf_Body] {
        var batch = CommandsBatched()
        batch.commands = commands.enumerated().compactMap { BatchedCommand($1, chain: UInt32($0)) }
        batch.commands.removeSubrange(machine.batchLength(of: batch.commands)...)
        guard batch.commands.count > 1, fitsInLog(.commandsBatched(batch)) else { return commands }
        let addressees = batch.commands.filter(\.childSpawned.hasTurn).map(\.childSpawned.turn.name)
        if Set(addressees.filter(isEvicted)).count > 1 { world.marks.hit(.reportsToEvictedBatched) }
        return [.commandsBatched(batch)] + commands.dropFirst(batch.commands.count)
    }

    private func disturbDatabase() {
        guard world.isDisturbed else { return }
        if world.random.workload.chance(perMille: 50) { world.conversationDatabase.replicate() }
        if world.random.workload.chance(perMille: 20) { world.conversationDatabase.failOver() }
    }

    private var definition: Command.OneOf_Body {
        var command = AgentDefined()
        command.agentID = Self.agent
        command.requestedBy = Self.owner
        command.spec.name = Self.agent
        command.spec.taskTypes = [Self.agent]
        command.spec.queue = Workload.queue
        command.spec.isConversation = true
        return .agentDefined(command)
    }

    /// A turn makes its own ID the state, and appends the state that it has read to the history.
    private func report(on task: TaskKey, lease: Data) -> Command.OneOf_Body {
        if let taking = taking(by: task, lease: lease) { return .checkpointSaved(taking) }
        if let child = child(of: task, lease: lease) { return .childSpawned(child) }
        var command = JobReported()
        command.leaseSha256 = lease
        command.report.taskID = task.id
        command.report.outcomeCode = .completed
        guard let conversation = machine.turn(of: task)?.conversation else {
            command.report.finish.outcomeCode = .completed
            return .jobReported(command)
        }
        command.conversation.state = Payload(bytes: task.id.utf8)
        command.conversation.items = [conversation.state.isEmpty ? TurnOrder.emptyState : conversation.state]
        return .jobReported(command)
    }

    /// Some turns start a detached job, which reports to the conversation or sends to another one.
    private func child(of task: TaskKey, lease: Data) -> ChildSpawned? {
        guard world.isDisturbed, let parent = machine.task(task), parent.record.children == 0,
            world.random.workload.chance(perMille: parent.spec.isTurn ? 600 : 800)
        else { return nil }
        var command = ChildSpawned()
        var name = parent.record.lineage.conversation.name
        if !parent.spec.isTurn, machine.supportsChats, world.random.workload.chance(perMille: 200) {
            name.key = "a"
            command.targetCode = .shared
        }
        let report = message(to: name, isBusy: false)
        command.holder.taskID = task.id
        command.holder.leaseSha256 = lease
        command.name = "child"
        command.child.taskID = "\(task.id)c"
        command.child.isDetached = true
        command.spec = report.spec
        if parent.spec.isTurn { command.spec.isTurn = false } else { command.turn = report.turn }
        return command
    }

    private func clientCommand() -> Command.OneOf_Body {
        var name = ConversationName()
        name.agent = Self.agent
        name.key = world.random.workload.pick(["a", "b", "c"])
        name.user = Self.owner
        let known = machine.conversation(named: name, tenant: Self.tenant)
        if let known, machine.isLost(known) {
            var command = ConversationLossAccepted()
            command.name = name
            command.incarnation = known.incarnation
            return .conversationLossAccepted(command)
        }
        switch world.random.workload.number(0...19) {
        case 0: return .conversationDeleted(.with { $0.name = name })
        case 1: return .conversationRequested(.with { $0.name = name })
        case 2: return .conversationTokensEnded(.with { $0.name = name })
        case 3: return .conversationTokenCreated(token(for: name))
        case 4: return .tasksErased(.with { $0.taskIds = world.monitor.turnOrder.lastErasedTurns })
        case 5...8 where machine.supportsChats: return repairCommand(for: name, known: known)
        default:
            var command = message(to: name, isBusy: known?.queuedTurns.isEmpty == false)
            command.turn.token = machine.conversationTokenIDs(of: name, tenant: Self.tenant).last ?? 0
            if machine.supportsChats, command.turn.ifBusyCode == .queue { command.turn.ifBusyCode = .steer }
            return .submitTask(command)
        }
    }

    private func token(for name: ConversationName) -> ConversationTokenCreated {
        var command = ConversationTokenCreated()
        command.seconds = 5
        command.spec.name = name
        command.spec.secretDigest = Data(count: 32)
        command.spec.createdBy = Self.owner
        command.spec.limits.budgetMicroUsd = 1
        command.spec.limits.messages = TurnOrder.messagesPerToken
        command.spec.limits.messagesPerMinute = 60
        command.spec.limits.messageBytes = 100
        command.spec.limits.queuedTurns = 2
        command.spec.limits.connections = 1
        command.spec.maySteer = machine.supportsChats
        return command
    }

    func message(to name: ConversationName, isBusy: Bool) -> SubmitTask {
        var step = PlanStep()
        step.id = "s"
        step.agent = Self.agent
        step.queue = Workload.queue
        var command = SubmitTask()
        command.taskID = "\(Workload.executedPrefix)-turn-\(id)-\(world.now)"
        command.spec.title = "t"
        command.spec.taskType = Self.agent
        command.spec.autoExecute = true
        command.spec.isTurn = true
        command.spec.steps = [step]
        if let customer = customer(of: name) { command.spec.customer = customer }
        command.turn.name = name
        command.turn.message = Payload(bytes: "1".utf8)
        command.turn.ifBusyCode = isBusy ? .reject : .queue
        return command
    }
}
