import Access
import ClusterState
import Egress
import TextEncoding

/// Other servers that have a say in who may use the cluster.
public struct AccessServers: Sendable {
    /// Nil: whoever logs in has a password here.
    var identityProvider: IdentityProviderSettings?
    /// Empty for a client without a secret.
    var clientSecretFile = ""
    /// Nil: the roles alone decide.
    var policy: PolicySettings?
    /// Empty for an agent that asks for none.
    var policyTokenFile = ""

    var endpoints: Set<Endpoint> {
        Set([identityProvider?.endpoint, policy?.url.endpoint].compactMap(\.self))
    }

    var secretFiles: [String] { [clientSecretFile, policyTokenFile].filter { !$0.isEmpty } }
}

extension SettingReader {
    mutating func accessServers(read: (String) -> String?) -> AccessServers {
        var servers = AccessServers()
        servers.clientSecretFile = text("access.oidc.client_secret_file")
        servers.identityProvider = identityProvider(secret: secret("access.oidc.client_secret_file", read))
        let policyServer = text("access.opa.url")
        let policyPath = text("access.opa.path")
        servers.policyTokenFile = text("access.opa.token_file")
        let policyMilliseconds = integer("access.opa.timeout_ms")
        let token = secret("access.opa.token_file", read)
        if policyServer.isEmpty { return servers }
        do throws(PolicyDenial) {
            let url = try EgressURL(policyServer).appending(path: policyPath)
            let timeout = Duration.milliseconds(policyMilliseconds)
            servers.policy = PolicySettings(url: url, timeout: timeout, token: token)
        } catch {
            report("access.opa.url", "does not form a valid URL with access.opa.path: \(error)")
        }
        return servers
    }

    private mutating func identityProvider(secret: Secret?) -> IdentityProviderSettings? {
        let (issuer, client, redirect) = (
            text("access.oidc.issuer"), text("access.oidc.client_id"), text("access.oidc.redirect_url")
        )
        let (scopes, claim) = (list("access.oidc.scopes"), text("access.oidc.roles_claim"))
        let (map, standard) = (roleMap("access.oidc.role_map"), roles("access.oidc.default_roles"))
        let teams = teamMap("access.oidc.team_map")
        if !teams.isEmpty, claim.isEmpty { report("access.oidc.team_map", "needs access.oidc.roles_claim") }
        let audience = text("access.oidc.audience")
        if issuer.isEmpty { return nil }
        if client.isEmpty {
            report("access.oidc.client_id", "is not set: use the client ID issued by the identity provider")
        }
        for (key, url) in [("access.oidc.issuer", issuer), ("access.oidc.redirect_url", redirect)]
        where !Self.isProtected(url) {
            report(key, "must be an https URL, or an http URL on loopback: \(url)")
        }
        guard var settings = try? IdentityProviderSettings(issuer: issuer, clientID: client, redirectURL: redirect)
        else { return nil }
        settings.clientSecret = secret
        settings.audience = audience.isEmpty ? nil : audience
        settings.scopes = scopes
        settings.rolesClaim = claim.isEmpty ? nil : claim
        settings.roleMap = map
        settings.teamMap = teams
        settings.defaultRoles = standard
        return settings
    }

    /// Whether nobody on the way can read or change what is said there.
    private static func isProtected(_ text: String) -> Bool {
        guard let url = try? EgressURL(text) else { return false }
        return url.endpoint.scheme == .https || ["localhost", "127.0.0.1"].contains("\(url.endpoint.host)")
    }

    /// Nil for a setting that names no file.
    private mutating func secret(_ key: String, _ read: (String) -> String?) -> Secret? {
        let path = text(key)
        if path.isEmpty { return nil }
        let content = (read(path) ?? "").trimmed
        if content.isEmpty { report(key, "cannot be read, or is empty: \(path)") }
        return Secret(content)
    }

    private mutating func roles(_ key: String) -> [Role] { list(key).compactMap { role($0, of: key) } }

    /// Pairs such as `operators=cluster_admin`.
    private mutating func roleMap(_ key: String) -> [(group: String, role: Role)] {
        groupPairs(key, of: "role").compactMap { group, name in role(name, of: key).map { (group: group, role: $0) } }
    }

    private mutating func teamMap(_ key: String) -> [(group: String, team: String)] {
        groupPairs(key, of: "team").map { group, team in
            if !TeamName.isValid(team) { report(key, "a team must be \(TeamName.expectation), not \(team)") }
            return (group: group, team: team)
        }
    }

    private mutating func groupPairs(_ key: String, of kind: String) -> [(String, String)] {
        list(key).compactMap { text in
            // Only a group's name can contain an equals sign.
            guard let equals = text.lastIndex(of: "=") else {
                report(key, "must be group=\(kind), not \(text)")
                return nil
            }
            return (String(text[..<equals]).trimmed, String(text[text.index(after: equals)...]).trimmed)
        }
    }

    private mutating func role(_ text: String, of key: String) -> Role? {
        if let role = Role(rawValue: text) { return role }
        report(key, "must be one of \(Role.allCases.map(\.rawValue).joined(separator: ", ")), not \(text)")
        return nil
    }
}
