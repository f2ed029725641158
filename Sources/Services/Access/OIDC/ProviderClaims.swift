import FoundationEssentials

/// What a token of the identity provider says, under the names of OpenID Connect Core 1.0 §5.1 and RFC 7519.
struct ProviderClaims: Sendable {
    /// Leaves room for what tells it from a user's name.
    private static let subjectBytes = 1...240

    /// How the provider calls the user for ever.
    let subject: String
    let issuer: String
    /// Whom it is for.
    let audiences: [String]
    /// Seconds since 1970.
    let issuedAt: UInt64
    let expiresAt: UInt64
    private let values: [String: ClaimValue]

    /// Nil for what is no token's content, or lacks what every token of use here has.
    init?(_ payload: [UInt8]) {
        guard let values = try? JSONDecoder().decode([String: ClaimValue].self, from: Data(payload)),
            let subject = values["sub"]?.text, Self.subjectBytes.contains(subject.utf8.count),
            let issuer = values["iss"]?.text, let audiences = values["aud"]?.texts,
            let issuedAt = values["iat"]?.seconds, let expiresAt = values["exp"]?.seconds
        else { return nil }
        self.subject = subject
        self.issuer = issuer
        self.audiences = audiences
        self.issuedAt = issuedAt
        self.expiresAt = expiresAt
        self.values = values
    }

    func text(_ name: String) -> String? { values[name]?.text }

    /// Before that it is not good.
    var notBefore: UInt64 { values["nbf"].map { $0.seconds ?? .max } ?? 0 }

    /// Whether the provider left the claim out because it was too large: Entra ID does so above 200 groups, and says so
    /// with a distributed claim (OpenID Connect Core 1.0 §5.6.2) or with `hasgroups`.
    func omits(_ name: String) -> Bool {
        guard values[name] == nil else { return false }
        if case .members(let names)? = values["_claim_names"], names[name] != nil { return true }
        return name == "groups" && values["hasgroups"] != nil
    }

    /// The texts of a claim, which may lie within others: `realm_access.roles`. None for a claim that is not there.
    func texts(at path: String) -> [String] {
        if let value = values[path] { return value.texts }
        let names = path.split(separator: ".").map(String.init)
        var members = values
        for name in names.dropLast() {
            guard case .members(let inner)? = members[name] else { return [] }
            members = inner
        }
        return names.last.flatMap { members[$0] }?.texts ?? []
    }
}

/// What a claim may be, as far as it is of use here.
private enum ClaimValue: Decodable, Sendable {
    case text(String)
    case number(Double)
    case texts([String])
    case members([String: ClaimValue])
    case other

    init(from decoder: any Decoder) throws {
        let value = try decoder.singleValueContainer()
        if let text = try? value.decode(String.self) {
            self = .text(text)
        } else if let number = try? value.decode(Double.self) {
            self = .number(number)
        } else if let texts = try? value.decode([String].self) {
            self = .texts(texts)
        } else if let members = try? value.decode([String: ClaimValue].self) {
            self = .members(members)
        } else {
            self = .other
        }
    }

    var text: String? { if case .text(let text) = self { text } else { nil } }

    /// One text is written without a list, too.
    var texts: [String] {
        switch self {
        case .text(let text): [text]
        case .texts(let texts): texts
        case .number, .members, .other: []
        }
    }

    /// Nil for what is no moment of these centuries.
    var seconds: UInt64? {
        guard case .number(let number) = self, (0..<100_000_000_000).contains(number) else { return nil }
        return UInt64(number)
    }
}
