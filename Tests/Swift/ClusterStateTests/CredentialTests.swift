import ClusterState
import FoundationEssentials
import SwiftProtobuf
import Testing

@Suite("Credentials")
struct CredentialTests {
    private func cluster() throws -> Cluster {
        var cluster = try Cluster(nodes: 1, version: ClusterState.accessSince)
        try cluster.propose(.userPut(.with { $0.name = "olga" }))
        return cluster
    }

    private func login(_ number: UInt8) -> Command.OneOf_Body {
        .credentialPut(
            .with {
                $0.id = "login.olga"
                $0.spec.owner = "olga"
                $0.spec.login.refreshSha256 = Data(repeating: number, count: 32)
                $0.lifetimeMilliseconds = 1_000
            })
    }

    @Test("what has expired is gone, also while its timer has not fired")
    func expired() throws {
        var cluster = try cluster()
        #expect(try cluster.propose(login(1)).outcome == .done(count: 1))
        #expect(try cluster.propose(login(2)).outcome == .rejected(.alreadyExists))
        cluster.pass(milliseconds: 1_000)
        #expect(try cluster.propose(login(3)).outcome == .done(count: 1))
        #expect(
            cluster.state.credential(tenant: "default", id: "login.olga")?.record.spec.login.refreshSha256.first == 3)
        cluster.pass(milliseconds: 1_000)
        try cluster.fireAllTimers()
        #expect(cluster.state.credentials(tenant: "default", owner: "olga").isEmpty)
    }

    @Test("an owner's oldest login makes room for whatever comes, a key never")
    func room() throws {
        var limits = Limits.version1
        limits.credentialsPerOwner = 2
        var cluster = try Cluster(nodes: 1, limits: limits, version: ClusterState.accessSince)
        try cluster.propose(.userPut(.with { $0.name = "olga" }))
        let digest = Data(repeating: 1, count: 32)
        for id in ["first", "second"] {
            try cluster.propose(
                .credentialPut(
                    .with {
                        $0.id = id
                        $0.spec.owner = "olga"
                        if id == "first" {
                            $0.spec.key.secretSha256 = digest
                        } else {
                            $0.spec.login.refreshSha256 = digest
                        }
                    }))
        }
        #expect(try cluster.propose(login(1)).outcome == .done(count: 1))
        #expect(cluster.state.credentials(tenant: "default", owner: "olga").map(\.id) == ["first", "login.olga"])
    }

    @Test("names and ids of any length are answered")
    func lengths() throws {
        var cluster = try cluster()
        let long = String(repeating: "x", count: 70_000)
        #expect(try cluster.propose(.userRemoved(.with { $0.name = long })).outcome == .rejected(.unknownUser))
        #expect(
            try cluster.propose(.credentialsRemoved(.with { $0.ids = [long] })).outcome
                == .rejected(.invalid(field: "ids")))
        #expect(
            try cluster.propose(.credentialsRemoved(.with { $0.loginsOf = long })).outcome
                == .rejected(.invalid(field: "logins_of")))
        #expect(cluster.state.credentials(tenant: "default", owner: long).isEmpty)
    }
}
