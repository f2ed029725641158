package import APICore
package import APISupport
package import Access
import ClusterState
import HTTPTypes
import JSON
import Orchestration
import RaftServer
import SwiftProtobuf
import Telemetry

/// Creates and revokes the tokens that an application's server gives to its pages.
package struct ConversationTokenRoutes: RouteGroup, RequestHandler {
    private struct Limit: Sendable {
        let field: String
        let defaultValue: Int64
        let maximum: Int
        let path: any WritableKeyPath<ConversationTokenLimits, UInt32> & Sendable
    }

    private static let defaultSeconds: Int64 = 3_600
    private static let defaultBudgetUSD = 1.0
    private static let longestSeconds = Int(ConversationTokenLimits.longestSeconds)
    private static let mostFileMegabytes = 10_240
    private static let counts = [
        Limit(field: "messages", defaultValue: 200, maximum: 1_000_000, path: \.messages),
        Limit(field: "messages_per_minute", defaultValue: 20, maximum: 600, path: \.messagesPerMinute),
        Limit(
            field: "message_bytes", defaultValue: 16 << 10, maximum: Int(ConversationLimits.messageBytes),
            path: \.messageBytes),
        Limit(field: "queued_turns", defaultValue: 4, maximum: 100, path: \.queuedTurns),
        Limit(field: "connections", defaultValue: 8, maximum: 1_000, path: \.connections),
    ]
    private static let nameFields: [String: JSONValue] = [
        "agent": Schemas.text(1...Limits.version1.identifierBytes),
        "key": Schemas.text(1...ConversationLimits.keyBytes),
        "team": Schemas.teamName, "user": Schemas.text(1...Limits.version1.principalBytes),
    ]
    private static let tokenFields: [String: JSONValue] = {
        var fields = nameFields
        fields["seconds"] = Schemas.whole(1...longestSeconds)
        fields["budget_usd"] = Schemas.dollars
        fields["customer"] = Schemas.customer
        fields["steer"] = Schemas.boolean
        fields["file_megabytes"] = Schemas.whole(0...mostFileMegabytes)
        for limit in counts { fields[limit.field] = Schemas.whole(1...limit.maximum) }
        return fields
    }()

    package let context: APIContext
    private let submission: TaskSubmission
    private let accounts: AccessControl

    package init(_ api: BaseAPI, accounts: AccessControl) {
        context = api.context
        submission = api.submission
        self.accounts = accounts
        context.registry.gauge(
            "amas_conversation_tokens", help: "Conversation tokens in the replicated state.",
            sampledBy: { [cluster] in Double(cluster.state.conversationTokenCount) })
    }

    package var schemas: [NamedSchema] {
        [
            ("ConversationName", Schemas.object(Self.nameFields, required: ["agent", "key"], isClosed: true)),
            ("NewConversationToken", Schemas.object(Self.tokenFields, required: ["agent", "key"], isClosed: true)),
            (
                "ConversationToken",
                Schemas.record(["token": Schemas.string, "sender": Schemas.string, "expires_at": Schemas.time])
            ),
        ]
    }

    package var routes: [Route] {
        let path = "/api/v1/auth/conversation-tokens"
        let missing = Route.Response(404, "The agent or the owner was not found.", schema: "Problem")
        return [
            Route(
                method: .post, path: path, access: .needs(.createTasks),
                traits: RouteTraits(log: .failures, isConfidential: true), operation: "create_conversation_token",
                summary:
                    "Create a token with which a web page uses one conversation. Also needs task:execute and task:read.",
                body: .json(schema: "NewConversationToken", isOptional: false),
                responses: [.init(201, "The token, which is shown only once.", schema: "ConversationToken"), missing],
                handler: create),
            Route(
                method: .post, path: "\(path)/revoke", access: .needs(.createTasks),
                operation: "revoke_conversation_tokens",
                summary: "Revoke all tokens of a conversation. Their turns go on.",
                body: .json(schema: "ConversationName", isOptional: false),
                responses: [.init(204, "The conversation has no tokens."), missing], handler: revoke),
        ]
    }

    private func create(_ call: Call) async throws(Problem) -> Answer {
        var fields = try fields(of: call, known: Self.tokenFields.keys.sorted())
        let seconds = fields.integer("seconds", 1...Int64(Self.longestSeconds)) ?? Self.defaultSeconds
        let bounds = tokenLimits(&fields)
        let customer = fields.customer()
        let maySteer = fields.flag("steer") ?? false
        let name = try await authorizedName(&fields, call)
        _ = try await submission.conversationAgent(name.agent, call)
        if bounds.fileMegabytes > 0 {
            try cluster.state.require(version: ClusterState.filesSince, for: "file_megabytes")
        }
        if maySteer { try cluster.state.require(version: ClusterState.chatsSince, for: "steer") }
        // The holder would not be shown why the creator cannot send for this team.
        if name.user != call.caller.name {
            _ = try team(JSONNode(name.team.isEmpty ? .null : .string(name.team)), call)
        }
        var token = ConversationToken()
        var command = ConversationTokenCreated()
        do throws(AccessFailure) {
            command.spec = try accounts.spec(of: token, createdBy: call.caller)
        } catch {
            throw Problem(error)
        }
        command.seconds = UInt32(seconds)
        command.spec.name = name
        command.spec.limits = bounds
        command.spec.customer = try await submission.customer(customer, of: name, call)
        command.spec.maySteer = maySteer
        command.spec.expiresWall = UInt64(clamping: clock().microsecondsSince1970 + seconds * 1_000_000)
        token.id = try await commit(command, call)
        return .json(status: 201) { json in
            json.field("token", token.text)
            json.field("sender", ConversationTokenRecord.sender(token.id))
            json.field("expires_at", WallTime(unsigned: command.spec.expiresWall).rfc3339)
        }
    }

    private func commit(_ command: ConversationTokenCreated, _ call: Call) async throws(Problem) -> UInt64 {
        let outcome: Outcome
        do throws(RequestError) {
            outcome = try await propose(.conversationTokenCreated(command), for: call)
        } catch {
            throw Problem(write: error)
        }
        switch outcome {
        case .done(let id): return id
        case .rejected(let rejection): throw refusal(rejection)
        case .task, .replayed, .batch: throw Problem(.internal)
        }
    }

    private func revoke(_ call: Call) async throws(Problem) -> Answer {
        var fields = try fields(of: call, known: Self.nameFields.keys.sorted())
        try await endTokens(of: authorizedName(&fields, call), call)
        return nothing()
    }

    private func tokenLimits(_ fields: inout BodyFields) -> ConversationTokenLimits {
        var bounds = ConversationTokenLimits()
        let dollars = fields.number("budget_usd", 0...Int(limits.budgetUSD)) ?? Self.defaultBudgetUSD
        if dollars == 0 { fields.refuse("budget_usd", "must be above 0") }
        bounds.budgetMicroUsd = max(1, UInt64((dollars * 1_000_000).rounded()))
        bounds.fileMegabytes = UInt32(fields.integer("file_megabytes", 0...Int64(Self.mostFileMegabytes)) ?? 0)
        for limit in Self.counts {
            bounds[keyPath: limit.path] = UInt32(
                fields.integer(limit.field, 1...Int64(limit.maximum)) ?? limit.defaultValue)
        }
        return bounds
    }

    /// Also throws what was wrong with the fields that were read before.
    private func authorizedName(_ fields: inout BodyFields, _ call: Call) async throws(Problem) -> ConversationName {
        var name = ConversationName()
        name.agent = fields.requiredText("agent", 1...Limits.version1.identifierBytes)
        name.key = fields.requiredText("key", 1...ConversationLimits.keyBytes)
        let user = fields.text("user", 1...Limits.version1.principalBytes)
        if let team = fields.text("team", 1...Limits.version1.identifierBytes) {
            if user != nil { fields.refuse("team", "use either team or user, not both") }
            if !TeamName.isValid(team) { fields.refuse("team", "must be \(TeamName.expectation)") }
            name.team = team
        } else {
            name.user = user ?? call.caller.name
        }
        try fields.check()
        for permission in [Permission.executeTasks, .readTasks] {
            try await require(permission, for: "a token uses a conversation", call)
            let request = ObjectAuthorizer.Request(permission, of: name.ownership, in: call.policyContext)
            try await require(request, call, named: "conversation", missing: Problem(Rejection.conversation(.unknown)))
        }
        return name
    }
}
