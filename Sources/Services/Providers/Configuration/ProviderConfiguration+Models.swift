/// One model of one provider.
struct DeploymentID: Sendable, Hashable {
    let provider: ProviderID
    let model: String
}

extension ProviderConfiguration {
    /// One configuration for each model, the default first.
    public var allModels: [ProviderConfiguration] { [self] + self.otherModels }

    var deploymentID: DeploymentID { DeploymentID(provider: self.id, model: self.model) }

    /// The name under which a model is listed. That of an ARN is its resource, without the account number.
    public static func publicName(of model: String) -> String {
        guard model.hasPrefix("arn:") else { return model }
        let fieldsBeforeResource = 5
        let fields = model.split(separator: ":", maxSplits: fieldsBeforeResource, omittingEmptySubsequences: false)
        return String(fields.last ?? "")
    }

    public func isNamed(_ name: String) -> Bool { self.model == name || self.modelName == name }

    /// Returns the configuration of the named model, or of the default model if there is no name.
    public func serving(_ name: String?) -> ProviderConfiguration? {
        guard let name, !isNamed(name) else { return self }
        return self.otherModels.first { $0.isNamed(name) }
    }

    /// All models of a provider use the same keys.
    mutating func replaceKey(at position: Int, with key: ProviderKey) {
        update { fields in
            fields.keys[position] = key
            for index in fields.otherModels.indices { fields.otherModels[index].replaceKey(at: position, with: key) }
        }
    }
}
