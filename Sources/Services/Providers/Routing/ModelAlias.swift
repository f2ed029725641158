/// What a name in `router.model_aliases` stands for.
public struct ModelAlias: Sendable, Hashable, CustomStringConvertible {
    /// The providers to try, in order.
    public var providers: [ProviderID]
    /// A provider without an entry uses its default model.
    public var models: [ProviderID: String] = [:]

    public init(providers: [ProviderID]) { self.providers = providers }

    public var description: String {
        providers.map { id in models[id].map { "\(id)/\($0)" } ?? id.text }.joined(separator: " ")
    }
}

extension ProviderID {
    /// Splits `PROVIDER` or `PROVIDER/MODEL`. The model may contain further slashes.
    public static func splitting(_ name: String) -> (provider: ProviderID, model: String?) {
        guard let slash = name.firstIndex(of: "/") else { return (ProviderID(name), nil) }
        return (ProviderID(String(name[..<slash])), String(name[name.index(after: slash)...]))
    }
}
