/// A provider that the software knows and that nobody need have configured.
public struct CatalogueProvider: Sendable {
    public var id: String
    /// 1 (first) to 6.
    public var tier: Int
    public var dialect: String
    public var model: String

    public init(id: String, tier: Int, dialect: String, model: String) {
        self.id = id
        self.tier = tier
        self.dialect = dialect
        self.model = model
    }
}
