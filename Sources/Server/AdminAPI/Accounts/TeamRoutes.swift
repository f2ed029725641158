import APICore
import Access
import ClusterState
import HTTPTypes
import JSON
import Orchestration

/// A team exists as long as a user belongs to it.
struct TeamRoutes: RouteGroup, RequestHandler {
    let context: APIContext

    var routes: [Route] {
        [
            Route(
                method: .get, path: "/api/v1/teams", access: .needs(.useAccount), operation: "list_teams",
                summary: "List your teams with their members, or all teams with the permission user:read.",
                query: PageRequest.parameters, responses: [.init(200, "A page of teams.", schema: "TeamList")],
                handler: list)
        ]
    }

    var schemas: [NamedSchema] {
        [
            ("Team", Schemas.record(["name": Schemas.string, "members": Schemas.list(of: Schemas.string)])),
            ("TeamList", Schemas.page("teams", of: "Team")),
        ]
    }

    private func list(_ call: Call) async throws(Problem) -> Answer {
        let request = try PageRequest(call, limits)
        let state = try await newest()
        var members: [String: [String]] = [:]
        for user in state.users(tenant: call.tenant) {
            for team in user.record.spec.allTeams { members[team, default: []].append(user.name) }
        }
        let names = call.caller.may(.readUsers) ? members.keys.sorted() : call.caller.teams
        return request.page(of: names, id: \.self).answer("teams", from: state, to: call) { json, name in
            json.object { json in
                json.field("name", name)
                json.field("members", strings: members[name] ?? [])
            }
        }
    }
}

extension Schemas {
    static let teamName = text(matching: TeamName.pattern, example: "billing")
    static let newTeam: JSONValue = [
        "anyOf": [teamName, ["type": "null"]],
        "description": "Default: the caller's team, if the caller has exactly one. Null: no team.",
    ]
}

extension RequestHandler {
    /// The team of an object that the caller saves; empty for none.
    /// - Parameter current: nil for a new object.
    func team(_ field: JSONNode?, current: String? = nil, _ call: Call) throws(Problem) -> String {
        if let field, !field.isNull, !TeamName.isValid(field.stringValue ?? "") {
            throw .invalid("team", "must be null, or \(TeamName.expectation)")
        }
        do throws(TeamRefusal) {
            return try call.caller.team(
                requested: field.map { $0.stringValue ?? "" }, current: current, in: cluster.state)
        } catch {
            throw .invalid("team", error.reason)
        }
    }
}
