package import APICore
import Access
import ClusterState
import HTTPTypes
import JSON
import Orchestration

/// A team exists as long as a user belongs to it.
package struct TeamRoutes: RouteGroup, RequestHandler {
    package let context: APIContext

    package init(_ context: APIContext) {
        self.context = context
    }

    package var routes: [Route] {
        [
            Route(
                method: .get, path: "/api/v1/teams", access: .needs(.useAccount), operation: "list_teams",
                summary: "List your teams with their members, or all teams with the permission user:read.",
                query: PageRequest.parameters, responses: [.init(200, "A page of teams.", schema: "TeamList")],
                handler: list)
        ]
    }

    package var schemas: [NamedSchema] {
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
