/// What should not be read by everybody who reads a text: data of persons, and credentials.
public enum PIIKind: String, CaseIterable, Sendable {
    case email
    case phone
    case creditCard = "credit_card"
    case iban
    case socialSecurityNumber = "us_ssn"
    case ipAddress = "ip_address"
    case macAddress = "mac_address"
    case cryptoAddress = "crypto_address"
    case passport
    case driverLicense = "driver_license"
    case dateOfBirth = "date_of_birth"
    /// A JSON Web Token.
    case webToken = "jwt"
    /// A key or token of a cloud or platform, ours included.
    case apiKey = "api_key"
    case privateKey = "private_key"
    /// The password in `scheme://user:password@host`.
    case urlPassword = "url_password"

    /// Whether it opens something, and is not about a person.
    public var isSecret: Bool {
        switch self {
        case .webToken, .apiKey, .privateKey, .urlPassword: true
        case .email, .phone, .creditCard, .iban, .socialSecurityNumber, .ipAddress, .macAddress, .cryptoAddress,
            .passport, .driverLicense, .dateOfBirth:
            false
        }
    }

    /// What takes its place in a text, such as `EMAIL`.
    var placeholder: String { rawValue.uppercased() }
}

/// A place in a text.
public struct PIIFinding: Hashable, Sendable {
    public var kind: PIIKind
    /// In bytes of UTF-8, always between two characters.
    public var start: Int
    public var end: Int
    /// How sure it is, 0 to 1: 1 where a checksum is right, about 0.8 where the form leaves little doubt, about 0.6
    /// where only the form or the words before it speak for it. Below ``PIIDetector/leastScore``: an address that
    /// belongs to no person.
    public var score: Double

    public var range: Range<Int> { start..<end }
}
