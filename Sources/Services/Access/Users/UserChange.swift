import ClusterState

/// What becomes of a user. Nil: as it was, or nothing for a new one.
public struct UserChange: Sendable {
    public var displayName: String?
    public var email: String?
    /// Who has none may do nothing.
    public var roles: [Role]?
    public var teams: [String]?
    public var password: String?
    public var isDisabled: Bool?

    public init() {}

    func applied(to spec: UserSpec, passwordHash: String?) -> UserSpec {
        var spec = spec
        if let displayName { spec.displayName = displayName }
        if let email { spec.email = email }
        if let roles { spec.roles = Set(roles).map(\.rawValue).sorted() }
        if let teams { spec.teams = Set(teams).sorted() }
        if let passwordHash { spec.passwordHash = passwordHash }
        if let isDisabled { spec.isDisabled = isDisabled }
        return spec
    }
}

extension UserChange: CustomStringConvertible, CustomReflectable {
    /// Without the password, as is every dump.
    public var description: String { "change of a user" }
    public var customMirror: Mirror { Mirror(self, children: []) }
}
