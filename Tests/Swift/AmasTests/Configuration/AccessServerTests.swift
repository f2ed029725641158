import Testing

@testable import Node

@Suite("Settings of servers that judge users")
struct AccessServerTests {
    private static let provider = [
        "access.oidc.issuer=https://id.example.org/realms/x", "access.oidc.client_id=amas",
        "access.oidc.redirect_url=https://amas.example.org/api/v1/auth/oidc/callback",
    ]

    private func read(_ overrides: [String], secret: String? = "sesame-7") throws -> NodeConfiguration {
        let yaml = """
            cluster: {id: c1, node: 1, data_folder: /d, listen: "127.0.0.1:7000", insecure: true,
                      members: [{id: 1, name: a, peer: "127.0.0.1:7000"}]}
            http: {api_key_file: /key}
            workspace: {roots: [/w]}
            """
        let sources = ConfigurationSources(yaml: yaml, environment: [:], overrides: overrides)
        return try NodeConfiguration(sources, secret: { _ in nil }, canRead: { _ in true }, read: { _ in secret })
    }

    @Test("they are printed as they were set, without secrets, and may be reached where they are")
    func printed() throws {
        let configuration = try read(
            Self.provider + [
                "access.oidc.client_secret_file=/secret", "access.oidc.role_map=/a=b=admin,ops=cluster_admin",
                "access.oidc.default_roles=viewer", "access.opa.url=http://10.0.0.7:8181",
            ])
        let text = configuration.description
        for line in [
            "    issuer: \"https://id.example.org/realms/x\"", "    client_secret_file: \"/secret\"",
            "    role_map: [\"/a=b=admin\", \"ops=cluster_admin\"]", "    default_roles: [\"viewer\"]",
            "    scopes: [\"profile\", \"email\"]", "    url: \"http://10.0.0.7:8181\"",
        ] { #expect(text.contains(line), "\(line)") }
        #expect(!text.contains("sesame-7"))
        #expect(
            Set(configuration.accessServers.endpoints.map { "\($0)" })
                == ["https://id.example.org", "http://10.0.0.7:8181"])
    }

    @Test("without them nobody is asked")
    func none() throws {
        let servers = try read([]).accessServers
        #expect(servers.identityProvider == nil && servers.policy == nil && servers.endpoints.isEmpty)
    }

    @Test(
        "a mistake is refused, so that nobody is let in by it",
        arguments: [
            "access.oidc.issuer=http://id.example.org", "access.oidc.issuer=id", "access.oidc.client_id=",
            "access.oidc.redirect_url=", "access.oidc.redirect_url=http://amas.example.org/callback",
            "access.oidc.role_map=ops", "access.oidc.role_map=ops=root", "access.oidc.default_roles=root",
            "access.oidc.client_secret_file=/empty", "access.opa.url=opa:8181", "access.opa.token_file=/empty",
        ])
    func mistakes(_ setting: String) {
        let key = setting.prefix { $0 != "=" }
        do {
            _ = try read(Self.provider + [setting], secret: nil)
            Issue.record("\(setting) is taken")
        } catch {
            #expect("\(error)".contains("\(key) (--set): "), "\(error)")
        }
    }
}
