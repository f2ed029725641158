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
            let path = "providers[\(index)]"
            let models = settings.checkedModels(at: path, limits: limits, secret: secret, problems: &problems)
            if var provider = models.first {
                provider.update { $0.otherModels = Array(models.dropFirst()) }
                providers.append(provider)
            }
            if let id = settings.id, !seen.insert(id).inserted {
                problems.append(.init(field: "\(path).id", message: "\"\(id)\" is used more than once"))
            }
        }
        guard problems.isEmpty else { throw ProviderConfigurationError(problems: problems) }
        return providers
    }

    /// False if the provider only holds the defaults of its `models`.
    var hasOwnModel: Bool { model != nil || models.isEmpty }

    /// Returns one configuration for each valid model, the default first.
    private func checkedModels(
        at path: String, limits: ProviderLimits, secret: (SecretReference) -> Secret?,
        problems: inout [ProviderConfigurationError.Problem]
    ) -> [ProviderConfiguration] {
        var checks: [ProviderCheck] = []
        if hasOwnModel {
            checks.append(ProviderCheck(self, at: path, limits: limits))
        } else {
            for (field, message) in unreadableFields.sorted(by: { $0.key < $1.key }) {
                problems.append(.init(field: "\(path).\(field)", message: message))
            }
        }
        for (index, var entry) in models.enumerated() {
            // Embeddings use the configuration of the default model, whose dialect may differ.
            if !checks.isEmpty {
                entry.embeddingModel = nil
                entry.embeddingBase64 = nil
                entry.embeddingTokens = nil
            }
            checks.append(ProviderCheck(entry, at: path, entry: index, limits: limits))
        }
        if checks.count > limits.modelsPerProvider {
            problems.append(.init(field: "\(path).models", message: "more than \(limits.modelsPerProvider)"))
        }
        let isBilled = checks.contains { ($0.settings.inputUSDPerMillionTokens ?? 0) > 0 }
        var secrets: [SecretReference: Secret?] = [:]
        var names: Set<String> = []
        var valid: [ProviderConfiguration] = []
        for var check in checks {
            let configuration = check.provider { reference in
                if let known = secrets[reference] { return known }
                let value = secret(reference)
                secrets[reference] = .some(value)
                return value
            }
            if let configuration {
                valid.append(configuration)
                let own: Set = [configuration.model, configuration.modelName]
                if let name = own.intersection(names).min() {
                    check.report("model", "\"\(name)\" names more than one model of this provider")
                }
                names.formUnion(own)
            }
            // A model without a price would bypass every budget.
            if isBilled, check.settings.inputUSDPerMillionTokens == nil {
                check.report("input_usd_per_million_tokens", "is required, because another model has a price")
            }
            problems += check.problems.filter { !problems.contains($0) }
        }
        return valid
    }
}
