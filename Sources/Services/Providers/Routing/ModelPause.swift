/// A rate limit that keeps all nodes from calling one model with one key.
public struct ModelPause: Sendable {
    /// A longer pause begins only if a probe is limited too, because one oversized request can provoke it.
    static let longestUnconfirmed = Duration.seconds(10)
    /// How long a request waits for that probe. A provider reports a limit before it runs the model.
    static let confirmationTime = Duration.seconds(5)
    /// After this time the next call tests the limit again, whatever the provider has announced.
    static let longest = Duration.seconds(600)

    public let model: String
    /// The key's fingerprint, which is 0 for a provider without keys.
    public let key: UInt64
    /// The number under which the log records the pause.
    public let id: UInt64
}

extension ProviderConfiguration {
    /// The pauses that this provider can have: one for each model and key.
    public var possiblePauses: [ModelPause] {
        var models = allModels.map(\.model)
        if let embedding = self.embeddingModel, !models.contains(embedding) { models.append(embedding) }
        let fingerprints: [UInt64] = self.keys.isEmpty ? [0] : self.keys.map(\.fingerprint)
        return models.flatMap { model in
            fingerprints.map { ModelPause(model: model, key: $0, id: $0 ^ pauseMask(of: model)) }
        }
    }

    /// The numbers under which the log can limit a key: as a whole, or for one model.
    public func limitIDs(ofKey fingerprint: UInt64) -> [UInt64] {
        [fingerprint] + possiblePauses.filter { $0.key == fingerprint }.map(\.id)
    }

    /// Turns a key's fingerprint into the ID of its pause for a model, by exclusive or. The log stores that like the
    /// limit of a key, so the mask must be equal on all nodes and in all releases. The only model pauses the key itself.
    func pauseMask(of model: String) -> UInt64 {
        guard !self.otherModels.isEmpty || self.embeddingModel != nil else { return 0 }
        let fnvOffset: UInt64 = 0xCBF2_9CE4_8422_2325
        let fnvPrime: UInt64 = 0x100_0000_01B3
        return model.utf8.reduce(fnvOffset) { ($0 ^ UInt64($1)) &* fnvPrime }
    }
}
