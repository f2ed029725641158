package import APICore
package import APISupport
import Access
import ClusterState
import HTTPTypes
import JSON
package import Orchestration
package import Storage
import Telemetry

/// All that a conversation token can call: the chat protocols, and its own form of a few other routes.
package final class ChatRoutes: RouteGroup, RequestHandler {
    private typealias Operation = @Sendable (PublicConversation) async throws -> Answer

    static let aiSDKHeader = "X-Vercel-AI-UI-Message-Stream"
    static let requestedTurns = 1...100
    static let defaultTurns = 20

    private static let operations: [String: Operation] = [
        "create_turn": { try await $0.createTurn() },
        "retry_turn": { try await $0.retryTurn() },
        "list_turns": { try await $0.listTurns() },
        "read_task": { try await $0.readTask() },
        "read_stream": { try await $0.readStream() },
        "cancel_task": { try await $0.cancelTask() },
        "approve_step": { try await $0.decideStep(isApproved: true) },
        "reject_step": { try await $0.decideStep(isApproved: false) },
        "send_ai_sdk_chat": { try await $0.sendWithAISDK() },
        "resume_ai_sdk_chat": { try await $0.resumeWithAISDK() },
        "list_ai_sdk_messages": { try await $0.listMessages(with: AISDKEncoder.self) },
        "run_ag_ui_chat": { try await $0.runWithAGUI() },
        "list_ag_ui_messages": { try await $0.listMessages(with: AGUIEncoder.self) },
        "stop_chat": { try await $0.stopAll() },
        "rate_chat_reply": { try await $0.rate() },
        "create_conversation_file": { try await $0.uploadFile() },
        "read_file": { try await $0.downloadFile() },
    ]

    package let context: APIContext
    let events: EventRoutes
    let submission: TaskSubmission
    let commands: TaskCommands
    let privacy: JournalPolicy
    let reader: ConversationReader
    let scores: ScoreWriter
    let files: FileStore?
    /// Where the attachments of a large request wait until it has arrived.
    private let scratchDirectory: String
    let messages: Counter
    let refusals: CounterFamily
    let responses: CounterFamily

    package init(
        _ api: BaseAPI, events: EventRoutes, journal: JournalRecorder, files: FileStore?, scratchDirectory: String
    ) {
        self.scratchDirectory = scratchDirectory
        context = api.context
        submission = api.submission
        commands = api.commands
        self.events = events
        privacy = journal.policy
        reader = ConversationReader(api.context, journal: journal)
        scores = ScoreWriter(api.context, history: api.database.history)
        self.files = files
        let registry = api.context.registry
        messages = registry.counter(
            "amas_conversation_token_messages_total", help: "Messages of conversation tokens that this node accepted.")
        refusals = registry.counters(
            "amas_conversation_token_refusals_total", help: "Messages beyond a limit of their conversation token.",
            labels: [.known("limit", ["queue", "rate", "size", "spent"])])
        responses = registry.counters(
            "amas_chat_streams_total", help: "Replies that this node began to stream to chat clients.",
            labels: [.known("protocol", [AGUIEncoder.name, AISDKEncoder.name])])
    }

    package var tokenHandlers: [TokenHandler] {
        Self.operations.map { name, operation in
            TokenHandler(name) { [self] call throws(Problem) in
                try await Problem.reporting { try await operation(PublicConversation(call, self)) }
            }
        }
    }

    package var schemas: [NamedSchema] { Schemas.chat }
    package var exposedHeaders: [String] { [Self.aiSDKHeader] }
    package var parameters: [ParameterDescription] {
        [.init("chat_id", "Ignored: the token names the conversation.", Schemas.filled)]
    }

    package var routes: [Route] {
        let reply = Route.Response(200, "The reply from its start, as server-sent events.")
        let page = Route.Response(200, "The messages, oldest first.", schema: "ChatMessages")
        let range = [
            QueryParameter("turns", "Maximum number of turns.", Schemas.whole(Self.requestedTurns)),
            QueryParameter("before", "Only turns before that of the message with this ID.", Schemas.filled),
        ]
        return [
            route(
                .post, "ai-sdk", "send_ai_sdk_chat",
                "Send a message or decisions, and get an AI SDK UI message stream.",
                body: .json(schema: "AISDKRequest", isOptional: false), [reply]),
            route(
                .get, "ai-sdk/{chat_id}/stream", "resume_ai_sdk_chat",
                "Get the newest reply as an AI SDK UI message stream.",
                [reply, .init(204, "There is no public turn.")]),
            route(
                .get, "ai-sdk/messages", "list_ai_sdk_messages", "Get the public turns as AI SDK messages.",
                query: range,
                [page]),
            route(
                .post, "ag-ui", "run_ag_ui_chat", "Send a message or decisions, or reconnect, and get AG-UI events.",
                body: .json(schema: "AGUIRequest", isOptional: false), [reply]),
            route(
                .get, "ag-ui/messages", "list_ag_ui_messages", "Get the public turns as AG-UI messages.", query: range,
                [page]),
            route(
                .post, "stop", "stop_chat", "Cancel the unfinished turns that were sent with tokens.",
                [.init(204, "They are cancelled.")]),
            route(
                .post, "feedback", "rate_chat_reply", "Give a finished public turn the score visitor.",
                body: .json(schema: "ChatFeedback", isOptional: false),
                [.init(204, "The score is stored."), .init(409, "The turn has not finished.", schema: "Problem")]),
            Route(
                method: .get, path: "\(FileLinks.path){file_id}", access: .open,
                traits: RouteTraits(log: .failures, isConfidential: true), operation: "read_linked_file",
                summary: "Download a file by a link that a chat response has given. It ends with its token.",
                query: [
                    QueryParameter("token", "The number of the conversation token.", Schemas.filled),
                    QueryParameter("signature", "As in the link.", Schemas.filled),
                ],
                responses: [
                    .init(200, "The bytes of the file."),
                    .init(404, "The link has ended, or its file is gone.", schema: "Problem"),
                ], handler: downloadLinkedFile),
        ]
    }

    @Sendable private func downloadLinkedFile(_ call: Call) async throws(Problem) -> Answer {
        let ended = Problem(.notFound, "the link is invalid, or its conversation token has ended")
        guard let token = call.query["token"].flatMap({ UInt64($0) }), let signature = call.query["signature"] else {
            throw ended
        }
        // Another node may have issued the token a moment ago.
        if cluster.state.revision.rawValue < token { _ = try await newest() }
        var call = call
        call.principal = submission.fileAccess.accounts.holder(
            ofToken: token, signing: call.parameters[0], with: signature)
        guard call.principal != nil else { throw ended }
        do throws(Problem) {
            return try await PublicConversation(call, self).downloadLinkedFile()
        } catch {
            throw [.unauthenticated, .forbidden].contains(error.code) ? ended : error
        }
    }

    /// Nil for a token that cannot upload, whose requests have no reason to be large.
    @Sendable private func attachmentFilter(for call: Call) throws(Problem) -> (any BodyFilter)? {
        guard let token = call.caller.conversationToken.flatMap({ cluster.state.conversationToken($0) }),
            token.uploadLimit > 0
        else { return nil }
        return AttachmentFilter(
            directory: scratchDirectory, limit: token.uploadLimit,
            place: try events.sockets.openStream(for: call.caller))
    }

    private func route(
        _ method: HTTPRequest.Method, _ path: String, _ operation: String, _ summary: String,
        query: [QueryParameter] = [], body: Route.Body = .none, _ responses: [Route.Response]
    ) -> Route {
        var traits = RouteTraits(log: .failures, isConfidential: true)
        traits.bodyFilter = attachmentFilter
        return Route(
            method: method, path: "/api/v1/chat/\(path)", access: .needs(.executeTasks),
            traits: traits, operation: operation,
            summary: "\(summary) Needs a conversation token.", query: query, body: body,
            responses: responses + [
                .init(404, "The credential or an ID names no conversation or turn.", schema: "Problem")
            ]
        ) { _ throws(Problem) in
            throw Problem(
                .notFound, "this credential names no conversation; use a token of POST /api/v1/auth/conversation-tokens"
            )
        }
    }
}

extension Schemas {
    private static let chatMessages = list(of: ["type": "object"])

    fileprivate static let chat: [NamedSchema] = [
        (
            "AISDKRequest",
            object(
                [
                    "messages": chatMessages, "trigger": string, "context": anything,
                    "if_busy": word(BusyPolicy.allCases.map(\.rawValue)),
                ], required: ["messages"])
        ),
        (
            "AGUIRequest",
            object(
                [
                    "threadId": string, "runId": string, "messages": chatMessages, "resume": anything,
                    "context": anything, "forwardedProps": anything,
                ], required: ["threadId", "runId", "messages"])
        ),
        (
            "ChatFeedback",
            object(
                ["id": string, "rating": word(PublicConversation.ratings.keys.sorted())], required: ["id", "rating"],
                isClosed: true)
        ),
        ("ChatMessages", record(["messages": chatMessages])),
    ]
}
