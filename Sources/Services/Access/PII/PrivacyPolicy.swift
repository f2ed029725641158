/// How much harm it does if strangers read what the cluster works on, the least first.
public enum DataClass: String, CaseIterable, Comparable, Sendable {
    case `public`, `internal`, confidential, restricted
    case topSecret = "top_secret"

    public static func < (left: DataClass, right: DataClass) -> Bool { left.rank < right.rank }

    private var rank: Int {
        switch self {
        case .public: 0
        case .internal: 1
        case .confidential: 2
        case .restricted: 3
        case .topSecret: 4
        }
    }
}

/// Where texts go.
public enum TextDestination: String, CaseIterable, Sendable {
    case logs
    /// Details of acts in the audit chain.
    case audit
    /// Results of agents, which the log and the database keep.
    case storedOutput = "stored_output"
    case providerEgress = "provider_egress"
}

/// What is taken out of which texts.
///
/// The class from which on a kind is taken out:
///
/// | | logs, audit | stored output | provider egress |
/// |---|---|---|---|
/// | credentials | public | public | public |
/// | cards, bank accounts, social security numbers | public | confidential | public |
/// | passports, driver's licenses, dates of birth | public | confidential | internal |
/// | email, telephones, addresses of currencies | public | restricted | confidential |
/// | IP and MAC addresses | public | restricted | restricted |
///
/// Data of the highest class is sent to trusted providers only.
public struct PrivacyPolicy: Sendable {
    /// Of all that the cluster works on.
    public var dataClass = DataClass.internal
    /// Told of each thing that its redactors take out, on their threads.
    public var observe: @Sendable (PIIKind) -> Void = { _ in }
    /// What the operator wants otherwise. The audit chain, out of which nothing can be taken later, has no exceptions.
    public var exceptions: [TextDestination: [PIIKind: Redaction]] = [:]
    /// Ids of providers that are as good as this machine, such as one in the same house: they get texts as they are.
    public var trustedProviders: Set<String> = []
    /// Whoever guesses the salt can guess what was hashed.
    public static let fewestSaltBytes = 16
    /// Of hashes. Unless it is set, hashes of different runs cannot be compared.
    public var salt: [UInt8] = .random(count: 32)

    public init() {}

    public func redactor(for destination: TextDestination) -> Redactor {
        var redactor = Redactor(salt: salt, isForMarkdown: destination == .storedOutput) {
            redaction(of: $0, in: destination)
        }
        redactor.observe = observe
        return redactor
    }

    public func redaction(of kind: PIIKind, in destination: TextDestination) -> Redaction {
        if destination != .audit, let exception = exceptions[destination]?[kind] { return exception }
        return dataClass >= Self.leastClass(of: kind, in: destination) ? .replace : .keep
    }

    /// Whether a provider may be sent anything at all.
    public func maySend(to provider: String) -> Bool {
        dataClass < .topSecret || trustedProviders.contains(provider)
    }

    private static func leastClass(of kind: PIIKind, in destination: TextDestination) -> DataClass {
        let (stored, sent): (DataClass, DataClass) =
            switch kind {
            case .webToken, .apiKey, .privateKey, .urlPassword: (.public, .public)
            case .creditCard, .iban, .socialSecurityNumber: (.confidential, .public)
            case .passport, .driverLicense, .dateOfBirth: (.confidential, .internal)
            case .email, .phone, .cryptoAddress: (.restricted, .confidential)
            case .ipAddress, .macAddress: (.restricted, .restricted)
            }
        return switch destination {
        case .logs, .audit: .public
        case .storedOutput: stored
        case .providerEgress: sent
        }
    }
}
