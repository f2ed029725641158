package import APICore
import Access
package import ClusterState
package import JSON
import Orchestration
import Storage
import SwiftProtobuf

/// A conversation that a task names. A model may have chosen the key, so the task's owner and customer bound it.
package struct ConversationTarget: Sendable {
    package static let fields = ["agent", "key", "shared"]

    package let name: ConversationName
    package let isShared: Bool
    /// The label that the conversation must have.
    private let customer: String

    /// Also throws what was wrong with the fields that were read before.
    package init(_ fields: inout BodyFields, within parent: String?, for job: JobView, in state: ClusterState)
        throws(Problem)
    {
        let agent = fields.requiredText("agent", 1...Limits.version1.identifierBytes)
        let key = fields.requiredText("key", 1...ConversationLimits.keyBytes)
        isShared = fields.flag("shared") ?? false
        try fields.check(within: parent)
        try state.require(version: ClusterState.chatsSince, for: "another agent's conversation")
        let own = state.agent(tenant: job.task.key.tenant, id: job.plan.agent)?.record.spec
        guard own?.conversationAgents.contains(agent) == true else {
            throw .invalid("agent", "add \(agent) to conversation_agents of the agent \(job.plan.agent)")
        }
        name = state.conversationName(agent: agent, key: key, for: job.task)
        customer = isShared ? "" : job.task.spec.customer.label
    }

    fileprivate func requireCustomer(of record: ConversationRecord) throws(Problem) {
        guard !record.customer.utf8.elementsEqual(customer.utf8) else { return }
        throw .invalid("key", ConversationRefusal.otherCustomer.explanation)
    }
}

extension ChildSubmission {
    /// The conversation as it is now, or nil if it does not exist.
    package func find(_ target: ConversationTarget, under job: JobView) async throws(Problem) -> FoundConversation? {
        let request = try request([], in: "agent", under: job)
        do throws(Problem) {
            _ = try await submission.conversationAgent(target.name.agent, request)
            try await submission.requireAccess(to: target.name, for: [.executeTasks, .readTasks], request)
        } catch {
            guard error.code == .forbidden || error.code == .notFound else { throw error }
            throw .invalid("agent", error.detail ?? "is not allowed")
        }
        let found = try await files.conversations.find(target.name, tenant: request.tenant, in: submission.newest())
        if let found { try target.requireCustomer(of: found.record) }
        return found
    }

    /// Checks a message to a conversation of the job's choice, and copies its files there.
    package func prepare(message: JSONNode, to target: ConversationTarget, of call: Call, under job: JobView)
        async throws(Problem) -> (task: SubmitTask, call: Call)
    {
        // Apply checks a conversation in the state. An evicted one would accept the turn, and drop it in its load.
        let isResident =
            submission.cluster.state.conversation(named: target.name, tenant: call.tenant)?.hasLoad == false
        if !isResident { _ = try await find(target, under: job) }
        let child = try await prepare(turn: message, to: target.name, of: call, under: job)
        let references = try child.task.turn.files + files.references(in: Array(call.body[message.range]))
        guard !references.isEmpty else { return child }
        if isResident { _ = try await find(target, under: job) }
        let owner = FileOwner.conversation(target.name, revision: try await submission.newest().revision.rawValue)
        let destination = FileDestination(owner, tenant: call.tenant, user: job.task.spec.createdBy)
        try await files.copy(references, of: job.task.key, to: destination, for: child.call)
        return child
    }

    /// Gives a parent the files in the result of a turn that it has sent, because these belong to another conversation.
    package func copyFiles(inResult result: [UInt8], of child: TaskKey, to parent: TaskView) async throws(Problem) {
        let references = try files.references(in: result)
        guard !references.isEmpty, let request = files.request(by: parent.grant) else { return }
        let destination = FileDestination(
            try await files.owner(of: parent.key), tenant: child.tenant, user: parent.spec.createdBy)
        try await files.copy(references, of: child, to: destination, for: request)
    }
}
