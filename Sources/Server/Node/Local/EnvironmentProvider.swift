import FoundationEssentials
import Providers
import TextEncoding
import Yams

/// A catalogue provider whose usual key variable, such as `OPENAI_API_KEY`, is set.
public struct EnvironmentProvider: Sendable {
    public let id: String
    public let variable: String

    /// In the catalogue's order of preference.
    public static func all() throws(CommandFailure) -> [EnvironmentProvider] {
        let environment = ProcessInfo.processInfo.environment
        let catalogue = try CommandFailure.reporting {
            try YAMLDecoder().decode([ProviderSettings].self, from: Data(ProviderCatalogue.shippedFile))
        }
        return catalogue.compactMap { provider in
            guard let id = provider.id,
                let variable = provider.apiKeyEnv?.first(where: { environment[$0]?.trimmed.isEmpty == false })
            else { return nil }
            return EnvironmentProvider(id: id, variable: variable)
        }
    }
}
