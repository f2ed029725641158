import FoundationEssentials
import Logging
import Providers

/// Vendors take models away on a day that they announce long before, and that is forgotten.
enum ModelDeprecation {
    /// So long before the day the log begins to warn of it.
    private static let noticeDays = 30

    /// Of a provider's model, below zero when it is gone; nil where the vendor has named no day.
    static func daysLeft(_ provider: ProviderConfiguration, at now: Date) -> Int? {
        provider.deprecatedAfter.map { Int(($0.timeIntervalSince(now) / 86_400).rounded(.down)) }
    }

    static func warn(of providers: [ProviderConfiguration], logger: Logger) {
        for provider in providers.flatMap(\.allModels) {
            guard let days = daysLeft(provider, at: Date()), days <= noticeDays else { continue }
            logger.warning(
                "a provider's model is deprecated: configure another one",
                metadata: ["provider": "\(provider.id)", "model": "\(provider.model)", "days_left": "\(days)"])
        }
    }
}
