import ClusterState
import TextEncoding

/// Somebody for whom an identity provider vouches.
public struct ExternalIdentity: Sendable {
    /// The provider, and how it calls the user for ever: both together find them again.
    public var issuer: String
    public var subject: String
    /// How the user would like to be called here.
    public var preferredName: String
    public var displayName: String
    public var email: String
    public var roles: [Role]
    /// Whether the provider decides about roles at each login, and not only for a new user.
    public var decidesRoles = true
    /// The teams of the user's groups; nil keeps those of the last login.
    public var teams: [String]?

    public init(
        issuer: String, subject: String, preferredName: String, displayName: String, email: String, roles: [Role]
    ) {
        self.issuer = issuer
        self.subject = subject
        self.preferredName = preferredName
        self.displayName = displayName
        self.email = email
        self.roles = roles
    }

    /// The user as the provider describes them now.
    func applied(to known: UserSpec?) -> UserSpec {
        var spec = known ?? UserSpec()
        spec.issuer = issuer
        spec.subject = subject
        spec.displayName = displayName.cut(toBytes: Limits.version1.nameBytes)
        spec.email = email.cut(toBytes: Limits.version1.principalBytes)
        if known == nil || decidesRoles { spec.roles = Set(roles).map(\.rawValue).sorted() }
        if let teams { spec.groupTeams = teams }
        return spec
    }

    /// The preferred name in the characters that names have here.
    var userName: String {
        let allowed = Set<Character>("abcdefghijklmnopqrstuvwxyz0123456789._-+@")
        let name = preferredName.lowercased().filter { allowed.contains($0) }.cut(toBytes: Self.userNameBytes)
        return name.isEmpty ? "user" : name
    }

    /// Leaves room for what tells two users of one name apart.
    private static let userNameBytes = 56
}
