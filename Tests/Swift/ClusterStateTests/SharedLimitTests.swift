import Testing

@testable import ClusterState

@Suite("Tables that users share")
struct SharedLimitTests {
    @Test("a full list drops the oldest row of the owner who has most")
    func surplus() {
        let owners: [String] = ["ann", "bob", "bob", "bob"]
        var index = OwnerIndex<Int>()
        for (row, owner) in owners.enumerated() { index.insert(row, of: owner) }
        for row in [1, 2, 0, 3] {
            #expect(index.firstOfLargest == row)
            index.remove(row, of: owners[row])
        }
        #expect(index.firstOfLargest == nil)
    }

    @Test("each user gets half of what the others have left, once the reserve is active", arguments: [true, false])
    func reserve(isActive: Bool) throws {
        var limits = Limits()
        limits.agents = 4
        limits.secrets = 4
        var cluster = try Cluster(nodes: 1, limits: limits, version: ClusterState.reservesSince - (isActive ? 0 : 1))
        let shares: [Int] = isActive ? [4, 2, 1, 1, 0] : [4, 0]
        for (user, expected) in zip(["a", "b", "c", "d", "e"], shares) {
            for number in 1...5 {
                var secret = SecretChanged()
                secret.name = "\(user)\(number)"
                secret.record.owner = user
                _ = try cluster.request(.secretChanged(secret))
                try cluster.define(secret.name, by: user)
            }
            for table in [cluster.state.agentTable, cluster.state.secretTable] {
                let share = cluster.state.share(of: table, for: user)
                #expect(share.used == expected && share.limit == expected)
            }
        }
    }

    @Test("dry replays count against the user of their task")
    func replays() throws {
        var limits = Limits()
        limits.replays = 4
        var cluster = try Cluster.withVersions(limits: limits)
        var accepted: [String: Int] = [:]
        for user in ["ann", "bob"] {
            try cluster.submitToWorkers(user) { $0.createdBy = user }
            for _ in 1...5 {
                let outcome = try cluster.request(.replaying(user, on: "v2"))
                if outcome.rejection == nil { accepted[user, default: 0] += 1 }
            }
        }
        #expect(accepted == ["ann": 4, "bob": 2])
    }
}
