import Egress

/// The settings under `integrations`.
public struct IntegrationSettings: SettingGroup, Sendable {
    static let all: [Setting] = [
        Setting(
            key: "integrations.public_url", kind: .text, standard: "",
            meaning: "The address at which users and platforms reach the cluster, such as https://amas.example.com. "
                + "Links to tasks and webhook URLs start with it."),
        Setting(
            key: "integrations.allow_secret_files", kind: .flag, standard: "true",
            meaning: "Lets any task of the integration agent sign with a workspace file (parameters.secret_file)."),
        Setting(
            key: "integrations.use_proxy", kind: .flag, standard: "false",
            meaning:
                "Sends the requests of integrations through egress.proxy, which must then block internal addresses."),
    ]

    let publicURL: String
    public let allowsSecretFiles: Bool
    let usesProxy: Bool

    init(_ reader: inout SettingReader, files: SettingFiles) {
        let url = reader.text("integrations.public_url")
        if !url.isEmpty, (try? EgressURL(url)) == nil || url.contains(where: { "?#()".contains($0) }) {
            reader.report("integrations.public_url", "must be an http or https URL without a query")
        }
        publicURL = url.hasSuffix("/") ? String(url.dropLast()) : url
        allowsSecretFiles = reader.flag("integrations.allow_secret_files")
        usesProxy = reader.flag("integrations.use_proxy")
        if usesProxy, reader.text("egress.proxy").isEmpty {
            reader.report("integrations.use_proxy", "needs egress.proxy")
        }
    }
}

extension NodeConfiguration {
    public var integrations: IntegrationSettings { self[IntegrationSettings.self] }
}
