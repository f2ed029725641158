/// The parts of an account that limits are counted by.
struct Payer: Sendable, Hashable {
    let tenant: String
    let user: String
    private let keyID: String?
    private let workerKeyID: String?
    private let team: String?
    private let isTask: Bool

    init(_ account: SpendingAccount) {
        tenant = account.tenant
        user = account.principal
        keyID = account.keyID
        workerKeyID = account.attribution?.step?.workerKeyID
        team = account.attribution?.team
        isTask = account.attribution?.step != nil
    }

    /// The configured key limits do not count tasks.
    var directKeyID: String? { isTask ? nil : keyID }

    func adds(to counter: SpendingCounter) -> Bool {
        switch counter {
        case .allUsers: true
        case .user(let name): name == user
        case .directCalls(let id): id == directKeyID
        case .quota(.key(let id)): id == keyID || id == workerKeyID
        case .quota(.team(let name)): name == team
        }
    }

    var counters: Set<SpendingCounter> {
        var counters: Set<SpendingCounter> = [.user(user)]
        if let directKeyID { counters.insert(.directCalls(keyID: directKeyID)) }
        for case let id? in [keyID, workerKeyID] { counters.insert(.quota(.key(id))) }
        if let team { counters.insert(.quota(.team(team))) }
        return counters
    }
}

/// A sum of spending in the replicated state.
enum SpendingCounter: Hashable {
    case allUsers
    case user(String)
    case directCalls(keyID: String)
    case quota(Quota.Holder)

    static let keysSuffix = ".keys"

    /// Each kind has a tenant of its own, so that the sum over all users counts a call once.
    var tenantSuffix: String {
        switch self {
        case .allUsers, .user: ""
        case .directCalls: Self.keysSuffix
        case .quota: Quota.tenantSuffix
        }
    }

    /// Nil for the sum of all rows.
    var name: String? {
        switch self {
        case .allUsers: nil
        case .user(let name), .directCalls(let name): name
        case .quota(let holder): holder.id
        }
    }
}
