import ClusterState
import Testing

@testable import Access

@Suite("Teams and grants")
struct TeamTests {
    @Test("apply and the roles agree on who may keep work running", arguments: Role.allCases)
    func requiredRoles(role: Role) {
        let needs: [Permission: RequiredRole] = [
            .createTasks: .user, .writeSecrets: .user, .workQueues: .manager, .changeIntegrations: .manager,
        ]
        for (permission, required) in needs {
            #expect(role.permissions.contains(permission) == required.roles.contains(role.rawValue))
        }
    }

    @Test("a login replaces the teams of the user's groups, and keeps the direct ones")
    func groups() throws {
        var settings = try IdentityProviderSettings(issuer: "https://id.example", clientID: "amas", redirectURL: "")
        settings.rolesClaim = "groups"
        settings.teamMap = [("finance", "billing"), ("web", "search")]
        let token = #"{"sub":"1","iss":"i","aud":"amas","iat":1,"exp":2,"groups":["finance","other"]}"#
        var identity = ExternalIdentity(
            issuer: "i", subject: "1", preferredName: "", displayName: "", email: "", roles: [])
        var user = UserSpec()
        user.teams = ["ops"]
        user.groupTeams = ["search"]
        #expect(identity.applied(to: user).allTeams == ["ops", "search"])
        identity.teams = settings.teams(of: try #require(ProviderClaims(Array(token.utf8))))
        #expect(identity.applied(to: user).allTeams == ["billing", "ops"])
    }
}
