import FoundationEssentials
import Providers
import TextEncoding

/// A catalogue provider whose usual key variable, such as `OPENAI_API_KEY`, is set.
public struct EnvironmentProvider: Sendable {
    public let id: String
    public let variable: String

    /// In the catalogue's order of preference.
    public static func all() throws(CommandFailure) -> [EnvironmentProvider] {
        let environment = ProcessInfo.processInfo.environment
        return try catalogue().compactMap { provider in
            guard let id = provider.id,
                let variable = provider.apiKeyEnv?.first(where: { environment[$0]?.trimmed.isEmpty == false })
            else { return nil }
            return EnvironmentProvider(id: id, variable: variable)
        }
    }

    /// Empty for a provider that needs no key, and nil for one that is not in the catalogue.
    public static func keyVariables(of id: String) throws(CommandFailure) -> [String]? {
        try catalogue().first { $0.id == id }.map { $0.apiKeyEnv ?? [] }
    }

    private static func catalogue() throws(CommandFailure) -> [ProviderSettings] {
        try CommandFailure.reporting { try ProviderCatalogue.shipped.get() }
    }
}
