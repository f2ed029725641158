import Testing

@testable import Node

@Suite("Privacy settings")
struct PrivacySettingsTests {
    private func read(_ overrides: String..., salt: String? = nil) throws -> NodeConfiguration {
        let yaml = """
            cluster: {id: c1, node: 1, data_folder: /d, listen: "127.0.0.1:7000", insecure: true,
                      members: [{id: 1, name: a, peer: "127.0.0.1:7000"}]}
            http: {api_key_file: /key}
            workspace: {roots: [/w]}
            providers: [{id: ollama}]
            """
        let sources = ConfigurationSources(yaml: yaml, environment: [:], overrides: overrides)
        return try NodeConfiguration(sources, secret: { _ in nil }, canRead: { _ in true }, read: { _ in salt })
    }

    @Test("they are printed as they were set, without the salt")
    func printed() throws {
        let salt = "a secret of 16 bytes or more"
        let text = try read(
            "privacy.class=restricted", "privacy.logs=ip_address=keep,email=hash", "privacy.trusted_providers=ollama",
            "privacy.salt_file=/salt", salt: salt
        ).description
        for line in [
            "  class: restricted", #"  logs: ["ip_address=keep", "email=hash"]"#, #"  trusted_providers: ["ollama"]"#,
            "  salt_file: \"/salt\"",
        ] { #expect(text.contains(line), "\(line)") }
        #expect(!text.contains(salt))
    }

    @Test(
        "a mistake is refused, so that nothing leaves that was thought to stay",
        arguments: [
            "privacy.class=secret", "privacy.logs=mail=keep", "privacy.stored_output=email",
            "privacy.provider_egress=email=drop", "privacy.trusted_providers=olama", "privacy.salt_file=/short",
        ])
    func mistakes(_ setting: String) {
        let key = setting.prefix { $0 != "=" }
        do {
            _ = try read(setting, salt: "short")
            Issue.record("\(setting) is taken")
        } catch {
            #expect("\(error)".contains("\(key) (--set): "), "\(error)")
        }
    }
}
