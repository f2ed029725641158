/// Whom an object belongs to: to its team, or without one, to its owner.
public struct Ownership: Hashable, Codable, Sendable {
    public var owner: String
    /// Empty for none.
    public var team: String
    /// The user to whom a task was reassigned, and who has the rights of its owner.
    public var assignee: String?

    /// What the object may use: what its team has, and what its owner has without a team.
    public var scope: TeamScope { TeamScope(user: owner, teams: [team]) }

    /// No user's scope contains it.
    public static let unknown = Ownership(owner: "")

    public init(owner: String, team: String = "", assignee: String = "") {
        self.owner = owner
        self.team = team
        self.assignee = assignee.isEmpty ? nil : assignee
    }

    public func isOwned(by user: String) -> Bool {
        Bytes.equal(owner, user) || assignee.map { Bytes.equal($0, user) } == true
    }
}

/// What a user can reach while the cluster separates teams.
public struct TeamScope: Hashable, Sendable {
    public let user: String
    public let teams: [String]

    public init(user: String, teams: [String]) {
        self.user = user
        self.teams = teams
    }

    public func contains(_ object: Ownership) -> Bool {
        object.team.isEmpty ? object.isOwned(by: user) : teams.contains { Bytes.equal($0, object.team) }
    }
}

public enum TeamName {
    public static let pattern = "^[a-z0-9._-]{1,64}$"
    public static let expectation = "1 to 64 characters of a-z, 0-9 and . _ -"

    public static func isValid(_ name: String) -> Bool {
        (1...64).contains(name.utf8.count)
            && name.utf8.allSatisfy("abcdefghijklmnopqrstuvwxyz0123456789._-".utf8.contains)
    }
}

extension UserSpec {
    /// Its direct teams and those of its groups.
    public var allTeams: [String] { groupTeams.isEmpty ? teams : Set(teams + groupTeams).sorted() }
}

extension TaskSpec {
    public var ownership: Ownership { Ownership(owner: createdBy, team: team, assignee: assignee) }
}

extension EventRecord {
    public var ownership: Ownership { Ownership(owner: createdBy, team: team, assignee: assignee) }
}

extension DeadLetterRecord {
    public var ownership: Ownership { Ownership(owner: createdBy, team: team, assignee: assignee) }
}

extension AgentRecord {
    public var ownership: Ownership { Ownership(owner: createdBy, team: spec.team) }

    /// - Parameter scope: nil for a user who reaches all teams.
    public func isUsable(in scope: TeamScope?) -> Bool { spec.isShared || scope?.contains(ownership) != false }
}
