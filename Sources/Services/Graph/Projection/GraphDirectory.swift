/// Supplies the properties of agents and providers, which are not in PostgreSQL. No query depends on them.
public struct GraphDirectory: Sendable {
    /// Nil for an agent that has been removed.
    public var agent: @Sendable (_ tenant: String, _ id: String) -> (name: String, isBuiltIn: Bool)? = { _, _ in nil }
    public var providerTier: @Sendable (_ id: String) -> Int? = { _ in nil }

    public init() {}
}
