package import APICore
import APISupport
import Access
import ClusterState
import HTTPTypes
import JSON
import Orchestration
import Providers

/// The budgets, token rates and allowed models of API keys and teams.
package struct LimitRoutes: RouteGroup, RequestHandler {
    private static let path = "/api/v1/usage/limits"
    private static let dollars = 0...1_000_000_000
    private static let mostTokens = 1_000_000_000_000
    private static let mostModels = 64
    private static let modelBytes = 200

    package let context: APIContext

    package init(_ context: APIContext) {
        self.context = context
    }

    package var routes: [Route] {
        let changed = [Route.Response(200, "The limits.", schema: "UsageLimits")]
        let body = Route.Body.json(schema: "UsageLimitsChange", isOptional: false)
        return [
            Route(
                method: .get, path: Self.path, access: .needs(.readAnalytics), operation: "list_usage_limits",
                summary: "List the limits of your API keys and teams with their spending. Administrators see all.",
                query: PageRequest.parameters, responses: [.init(200, "A page of limits.", schema: "UsageLimitsList")],
                handler: list),
            Route(
                method: .patch, path: "\(Self.path)/keys/{key_id}", access: .needs(.changeUsers),
                operation: "change_key_limits", auditAction: "key.limit",
                summary: "Change the limits of an API key. Null removes a limit.", body: body, responses: changed,
                handler: { call throws(Problem) in try await change(.key(call.parameters[0]), call) }),
            Route(
                method: .patch, path: "\(Self.path)/teams/{team}", access: .needs(.changeUsers),
                operation: "change_team_limits", auditAction: "team.limit",
                summary: "Change the limits of a team. Null removes a limit.", body: body, responses: changed,
                handler: { call throws(Problem) in try await change(.team(call.parameters[0]), call) }),
        ]
    }

    private static var settable: [String: JSONValue] {
        let amount: JSONValue = ["type": "number", "minimum": 0, "maximum": .integer(Int64(dollars.upperBound))]
        let model: JSONValue = [
            "type": "string", "pattern": #"^[!-)+-~]*\*?$"#, "minLength": 1, "maxLength": .integer(Int64(modelBytes)),
        ]
        return [
            "daily_usd": Schemas.nullable(amount), "monthly_usd": Schemas.nullable(amount),
            "tokens_per_minute": Schemas.nullable(Schemas.whole(1...mostTokens)),
            "require_prices": Schemas.boolean,
            "models": Schemas.nullable(["type": "array", "items": model, "maxItems": .integer(Int64(mostModels))]),
        ]
    }

    package var schemas: [NamedSchema] {
        let name = Schemas.nullable(Schemas.string)
        let shown = [
            "key": name, "user": name, "team": name, "spent_today_usd": Schemas.number,
            "spent_this_month_usd": Schemas.number,
        ]
        return [
            ("UsageLimits", Schemas.record(Self.settable.merging(shown) { $1 })),
            ("UsageLimitsChange", Schemas.object(Self.settable, isClosed: true)),
            ("UsageLimitsList", Schemas.page("limits", of: "UsageLimits")),
        ]
    }

    private func list(_ call: Call) async throws(Problem) -> Answer {
        let request = try PageRequest(call, limits)
        let state = try await newest()
        let caller = call.caller
        let quotas = state.quotas(tenant: call.tenant).filter { quota in
            if caller.seesAllUsage { return !state.isRevoked(quota.holder, tenant: call.tenant) }
            switch quota.holder {
            case .key(let id): return owner(ofKey: id, state, call) == caller.name
            case .team(let name): return caller.teams.contains(name)
            }
        }
        return request.page(of: quotas, id: \.holder.id).answer("limits", from: state, to: call) { json, quota in
            json.object { write(quota, state, call, to: &$0) }
        }
    }

    private func change(_ holder: Quota.Holder, _ call: Call) async throws(Problem) -> Answer {
        let body = try object(call.body, fields: Self.settable.keys.sorted())
        let given = try Self.limits(in: body)
        let state = try await newest()
        try state.require(version: ClusterState.teamsSince, for: "a usage limit")
        if given.requiresPrices { try state.require(version: ClusterState.budgetSharesSince, for: "require_prices") }
        try requireExistence(of: holder, state, call)
        let quota = try await changeQuota(of: holder, call) { quota in
            if body["daily_usd"] != nil { quota.limits.daily = given.daily }
            if body["monthly_usd"] != nil { quota.limits.monthly = given.monthly }
            if body["tokens_per_minute"] != nil { quota.limits.tokensPerMinute = given.tokensPerMinute }
            if body["require_prices"] != nil { quota.limits.requiresPrices = given.requiresPrices }
            if body["models"] != nil { quota.limits.models = given.models }
        }
        // A key that was rotated meanwhile may not have passed these limits on.
        if cluster.state.isRevoked(holder, tenant: call.tenant) { throw refusal(.unknownCredential) }
        var answer = Answer.json { write(quota, state, call, to: &$0) }
        answer.headers[.amasIndex] = cluster.state.revision.position
        return answer
    }

    private static func limits(in body: JSONNode) throws(Problem) -> UsageLimits {
        var fields = BodyFields(body)
        func isSet(_ name: String) -> Bool { body[name]?.isNull == false }
        func amount(_ name: String) -> MicroUSD? {
            isSet(name) ? fields.number(name, dollars).map { MicroUSD(Int64(($0 * 1_000_000).rounded())) } : nil
        }
        var limits = UsageLimits()
        limits.daily = amount("daily_usd")
        limits.monthly = amount("monthly_usd")
        limits.requiresPrices = fields.flag("require_prices") ?? false
        if isSet("tokens_per_minute") {
            limits.tokensPerMinute = fields.integer("tokens_per_minute", 1...Int64(mostTokens)).map { Int($0) }
        }
        if isSet("models"), let models = fields.texts("models", 1...modelBytes, atMost: mostModels) {
            let printable = UInt8(ascii: "!")...UInt8(ascii: "~")
            if models.contains(where: { $0.dropLast().contains("*") || !$0.utf8.allSatisfy { printable.contains($0) } })
            {
                fields.refuse("models", "must be ASCII names without spaces, with * only at the end")
            }
            limits.models = Set(models).sorted()
        }
        try fields.check()
        return limits
    }

    /// A limit for a misspelled name would limit nothing.
    private func requireExistence(of holder: Quota.Holder, _ state: ClusterState, _ call: Call) throws(Problem) {
        guard state.quota(of: holder, tenant: call.tenant) == nil else { return }
        switch holder {
        case .key(let id):
            guard owner(ofKey: id, state, call) != nil else { throw refusal(.unknownCredential) }
        case .team(let name):
            guard state.users(tenant: call.tenant).contains(where: { $0.record.spec.allTeams.contains(name) }) else {
                throw Problem(.notFound, "no user is a member of this team")
            }
        }
    }

    private func owner(ofKey id: String, _ state: ClusterState, _ call: Call) -> String? {
        guard let spec = state.credential(tenant: call.tenant, id: id)?.record.spec, case .key? = spec.kind else {
            return nil
        }
        return spec.owner
    }

    private func write(_ quota: Quota, _ state: ClusterState, _ call: Call, to json: inout JSONWriter) {
        func field(_ name: StaticString, _ amount: MicroUSD?) {
            json.field(name, decimal: amount.map { UInt64(clamping: $0.amount) }, digits: 6)
        }
        let key: String? = if case .key(let id) = quota.holder { id } else { nil }
        let team: String? = if case .team(let name) = quota.holder { name } else { nil }
        json.field("key", key)
        json.field("user", key.flatMap { owner(ofKey: $0, state, call) })
        json.field("team", team)
        field("daily_usd", quota.limits.daily)
        field("monthly_usd", quota.limits.monthly)
        json.field("tokens_per_minute", quota.limits.tokensPerMinute)
        json.field("require_prices", quota.limits.requiresPrices)
        json.name("models")
        if let models = quota.limits.models { json.array(of: models) { $0.string($1) } } else { json.null() }
        let used = quota.counted.map { state.used(by: $0, tenant: call.tenant, at: clock()) }
        field("spent_today_usd", used.reduce(MicroUSD.zero) { $0 + $1.today })
        field("spent_this_month_usd", used.reduce(MicroUSD.zero) { $0 + $1.thisMonth })
    }
}
