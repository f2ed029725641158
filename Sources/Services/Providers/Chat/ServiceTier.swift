/// A class of service whose prices differ from the standard ones.
public enum ServiceTier: String, Sendable, Hashable, CaseIterable {
    case flex, priority, fast, ultrafast
    /// Capacity that is paid in advance.
    case reserved
    case other

    /// Reads a vendor's name for a tier or a speed. Returns nil for the standard tier.
    public init?(_ name: String?) {
        guard let name, name != "default", name != "standard" else { return nil }
        switch name.lowercased() {
        case "", "auto", "standard", "standard_only", "on_demand", "unspecified", "traffic_type_unspecified": return nil
        case "on_demand_flex": self = .flex
        case "on_demand_priority": self = .priority
        case "scale", "provisioned_throughput": self = .reserved
        case let word: self = ServiceTier(rawValue: word) ?? .other
        }
    }
}
