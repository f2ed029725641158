/// The fields of a provider in a configuration file, or those of an entry in its `models` with what it inherits.
struct ProviderFields {
    typealias Key = ProviderSettings.CodingKeys

    /// The fields that all models of a provider share.
    private static let shared: Set<Key> = [
        .id, .tier, .baseURL, .platform, .auth, .awsRegion, .apiKeyEnv, .apiKeyFile, .caFile, .requestsPerMinute,
        .tokensPerMinute, .concurrentRequests, .models, .embeddingModel, .embeddingUSDPerMillionTokens, .embeddingBatch,
        .embeddingBase64, .embeddingTokens,
    ]
    private static let prices = Set(PriceList.chatFields.map(\.key) + [.longPromptTokens, .priceID])
        .union(PriceList.additionalKeys).subtracting(PriceList.factorKeys)
    /// Beside `model`, these fields describe that model only.
    private static let facts = prices.union([.model, .modelName, .contextTokens, .maxOutputTokens, .deprecatedAfter])

    private struct AnyKey: CodingKey {
        let stringValue: String
        var intValue: Int? { nil }
        init?(stringValue: String) { self.stringValue = stringValue }
        init?(intValue: Int) { nil }
    }

    private var own: KeyedDecodingContainer<Key>?
    private var provider: KeyedDecodingContainer<Key>?
    /// The model of an entry that is only a name.
    private(set) var bareModel: String?
    /// An error message for each field that is not allowed here.
    private(set) var misplaced: [String: String] = [:]

    init(_ decoder: any Decoder, under provider: KeyedDecodingContainer<Key>? = nil) throws {
        self.provider = provider
        if provider != nil, (try? decoder.container(keyedBy: Key.self)) == nil {
            bareModel = try decoder.singleValueContainer().decode(String.self)
            return
        }
        own = try decoder.container(keyedBy: Key.self)
        for name in try decoder.container(keyedBy: AnyKey.self).allKeys.map(\.stringValue) {
            guard let key = Key(rawValue: name) else {
                misplaced[name] = "is not a known field"
                continue
            }
            if provider != nil, Self.shared.contains(key) {
                misplaced[name] = "is shared by all models: set it on the provider"
            }
        }
    }

    var inherited: Set<String> { Set(Key.allCases.filter(inherits).map(\.rawValue)) }

    func decode<Value: Decodable>(_ type: Value.Type, _ key: Key) throws -> Value? {
        try (inherits(key) ? provider : own)?.decodeIfPresent(type, forKey: key)
    }

    func modelEntries() throws -> [ProviderFields] {
        guard let own, own.contains(.models), try !own.decodeNil(forKey: .models) else { return [] }
        var list = try own.nestedUnkeyedContainer(forKey: .models)
        var entries: [ProviderFields] = []
        while !list.isAtEnd { entries.append(try ProviderFields(list.superDecoder(), under: own)) }
        return entries
    }

    private func inherits(_ key: Key) -> Bool {
        guard let provider, !has(key) else { return false }
        if Self.facts.contains(key), provider.contains(.model) { return false }
        if Self.prices.contains(key), has(.inputUSDPerMillionTokens) || has(.priceID) { return false }
        return provider.contains(key) || Self.shared.contains(key)
    }

    private func has(_ key: Key) -> Bool { own?.contains(key) == true }
}
