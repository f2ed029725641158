package import APICore
package import APISupport
import Access
import ClusterState
import HTTPTypes
import JSON
package import Orchestration
import Storage
import Telemetry

/// Sends messages to conversations, and reads and deletes them.
package struct ConversationRoutes: RouteGroup, RequestHandler {
    static let turnNumbers = 1...Int(UInt32.max)
    static let listedStatuses: [ConversationStatus] = [.failed, .waitingApproval]

    package let context: APIContext
    let submission: TaskSubmission
    let privacy: JournalPolicy
    let reader: ConversationReader
    let messages: Counter

    package init(_ context: APIContext, submission: TaskSubmission, journal: JournalRecorder) {
        self.context = context
        self.submission = submission
        privacy = journal.policy
        reader = ConversationReader(context, journal: journal)
        messages = context.registry.counter(
            "amas_conversation_messages_total", help: "Messages that conversations accepted through this node.")
    }

    package var schemas: [NamedSchema] { Schemas.conversations }

    package var routes: [Route] {
        let path = "/api/v1/agents/{agent_id}/conversations/{key}"
        let owner = [
            QueryParameter("team", "The team that owns the conversation.", Schemas.teamName),
            QueryParameter(
                "user", "The user who owns the conversation. Default: the caller.",
                Schemas.text(1...Limits.version1.principalBytes)),
        ]
        let limit = QueryParameter("limit", "Maximum number of items per page.", PageRequest.limitSchema)
        let range = [
            QueryParameter(
                "start", "Position of the first item. A negative one counts from the end.",
                Schemas.whole(HistoryPage.starts)),
            QueryParameter(
                "limit", "Maximum number of items. A page may have fewer.", Schemas.whole(HistoryPage.requestedItems)),
        ]
        let before = QueryParameter("before", "Only turns with a lower number.", Schemas.whole(Self.turnNumbers))
        let agent = QueryParameter("agent", "Only the conversations of this agent.", Schemas.string)
        let filters = [
            QueryParameter(
                "key", "Only the conversations with exactly this key.", Schemas.text(1...ConversationLimits.keyBytes)),
            .customerFilter,
            QueryParameter("status", "Only those with this status.", Schemas.word(Self.listedStatuses.map(\.rawValue))),
            QueryParameter("team", "Only those of this team.", Schemas.teamName),
            QueryParameter("user", "Only those of this user.", Schemas.text(1...Limits.version1.principalBytes)),
        ]
        let cursor = QueryParameter("cursor", "The next_cursor of the previous page.", Schemas.position)
        return [
            Route(
                method: .post, path: "\(path)/messages", access: .needs(.createTasks),
                traits: RouteTraits(log: .failures), operation: "create_turn",
                summary: "Send a message to a conversation, which is created if necessary. Also needs task:execute.",
                query: owner, headers: ["Idempotency-Key", "Prefer"], body: .json(schema: "NewTurn", isOptional: false),
                responses: [
                    .init(201, "The task of the turn.", schema: "Task"),
                    .init(409, "The conversation is busy, or a limit is reached.", schema: "Problem"),
                ], handler: send),
            Route(
                method: .post, path: "\(path)/files", access: .needs(.createTasks), traits: RouteTraits(log: .failures),
                operation: "create_conversation_file",
                summary: "Store the request body as a file of a conversation, for a message. Also needs task:execute.",
                query: FileAccess.uploadQuery + owner + [.customerOfFile], body: .stream(mayBeEmpty: true),
                responses: [.init(201, "The file's reference.", schema: "File")], handler: upload),
            Route(
                method: .get, path: path, access: .needs(.executeTasks), operation: "read_conversation",
                summary: "Get a conversation with its state.", query: owner + [.consistency], headers: ["X-Amas-Index"],
                responses: [.init(200, "The conversation.", schema: "Conversation")], handler: readConversation),
            Route(
                method: .get, path: "\(path)/history", access: .needs(.executeTasks),
                operation: "read_conversation_history", summary: "Get a part of a conversation's history.",
                query: owner + range + [.consistency], headers: ["X-Amas-Index"],
                responses: [.init(200, "The items.", schema: "ConversationHistory")],
                handler: readHistory),
            Route(
                method: .get, path: "\(path)/turns", access: .needs(.executeTasks), operation: "list_turns",
                summary: "List the turns of a conversation, newest first.",
                query: owner + [limit, before, .consistency], headers: ["X-Amas-Index"],
                responses: [.init(200, "One page of results.", schema: "TurnList")], handler: listTurns),
            Route(
                method: .post, path: "\(path)/retry", access: .needs(.createTasks), traits: RouteTraits(log: .failures),
                operation: "retry_turn",
                summary: "Send the message of a failed or cancelled turn again; by default the newest turn's.",
                query: owner, headers: ["Idempotency-Key", "Prefer"],
                body: .json(schema: "TurnRetry", isOptional: true),
                responses: [
                    .init(201, "The task of the new turn.", schema: "Task"),
                    .init(409, "The turn cannot be retried.", schema: "Problem"),
                ], handler: retry),
            Route(
                method: .patch, path: path, access: .needs(.createTasks), traits: RouteTraits(log: .failures),
                operation: "change_conversation",
                summary: "Set the state or replace the history between two turns. Also needs task:execute.",
                query: owner, body: .json(schema: "ConversationChange", isOptional: false),
                responses: [
                    .init(200, "The conversation.", schema: "Conversation"),
                    .init(409, "The revision is not current, or a turn is unfinished.", schema: "Problem"),
                ], handler: change),
            Route(
                method: .get, path: "/api/v1/tasks/{task_id}/conversation", access: .needsForTask(.executeTasks),
                operation: "read_task_conversation",
                summary: "Get the conversation of a turn or of a turn's descendant.",
                responses: [.init(200, "The conversation.", schema: "ConversationSummary")],
                handler: readConversationOfTask),
            Route(
                method: .delete, path: path, access: .needs(.deleteTasks), operation: "delete_conversation",
                summary: "Delete a conversation with its state, history and turns. Unfinished turns are cancelled.",
                query: owner, responses: [.init(204, "The conversation is deleted.")], handler: delete),
            Route(
                method: .post, path: "\(path)/accept-loss", access: .needs(.executeTasks),
                operation: "accept_conversation_loss",
                summary: "Let a conversation whose turns fail with state_lost continue from what is left of it.",
                query: owner, responses: [.init(204, "The conversation accepts turns.")], handler: acceptLoss),
            Route(
                method: .post, path: "\(path)/apply-idle-seconds", access: .needs(.deleteTasks),
                operation: "apply_conversation_idle_seconds",
                summary: "Give a conversation its agent's current idle_seconds. It is deleted if these have passed.",
                query: owner, responses: [.init(204, "The idle period applies.")], handler: applyIdlePeriod),
            Route(
                method: .post, path: "/api/v1/conversations/accept-loss", access: .needs(.changeCluster),
                operation: "accept_conversation_losses",
                summary: "Let all conversations of all owners continue after the losses that are known.",
                responses: [.init(204, "The losses are accepted.")], handler: acceptAllLosses),
            Route(
                method: .get, path: "/api/v1/conversations", access: .needs(.executeTasks),
                operation: "list_conversations",
                summary: "List the conversations that the caller may use, the most recently active first.",
                query: [agent] + filters + [limit, cursor, .consistency], headers: ["X-Amas-Index"],
                responses: [.init(200, "One page of results.", schema: "ConversationList")], handler: list),
        ]
    }
}
