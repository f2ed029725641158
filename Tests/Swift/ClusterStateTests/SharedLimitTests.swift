import Testing

@testable import ClusterState

@Suite("Tables that users share")
struct SharedLimitTests {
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
}
