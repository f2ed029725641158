public import Egress

extension ProviderSettings {
    /// All providers, or every mistake in all of them. An order within a tier is that of the list.
    ///
    /// `secret` reads a key; it gives nil when there is none, and is called once for each reference.
    public static func validated(
        _ list: [ProviderSettings], limits: ProviderLimits = ProviderLimits(), secret: (SecretReference) -> Secret?
    ) throws(ProviderConfigurationError) -> [ProviderConfiguration] {
        var problems: [ProviderConfigurationError.Problem] = []
        var providers: [ProviderConfiguration] = []
        var seen: Set<String> = []
        if list.count > limits.providers {
            problems.append(.init(field: "providers", message: "more than \(limits.providers)"))
        }
        for (index, settings) in list.enumerated() {
            var check = ProviderCheck(settings, at: "providers[\(index)]", limits: limits)
            if let provider = check.provider(secret: secret) { providers.append(provider) }
            if let id = settings.id, !seen.insert(id).inserted {
                check.report("id", "\"\(id)\" is used more than once")
            }
            problems += check.problems
        }
        guard problems.isEmpty else { throw ProviderConfigurationError(problems: problems) }
        return providers
    }
}
