import APICore
import APISupport
import Access
import ClusterState
import Foundation
import HTTPTypes
import JSON
import LoopbackClient
import Orchestration
import Raft
import Synchronization
import TestSupport
import Testing

@testable import Node

private struct CensusSettings: SettingGroup {
    static let all = [
        Setting(key: "census.seats", kind: .integer(1...1_000), standard: "10", meaning: "Number of users planned for.")
    ]

    let seats: Int

    init(_ reader: inout SettingReader, files: SettingFiles) { seats = reader.integer("census.seats") }
}

/// The example of `docs/contributing.md`: the leader counts the users, and a route reports the free seats.
private final class CensusFeature: NodeFeature, RouteGroup {
    private let seats: Int
    private let cluster: Cluster
    private let users = Mutex(0)

    init(_ settings: CensusSettings, on node: NodeParts, api: BaseAPI) {
        seats = settings.seats
        cluster = node.cluster
    }

    var duties: [LeaderDuty] {
        [
            LeaderDuty(name: "count the users", wakesOn: { $0.index }) { [self] _ in
                users.withLock { $0 = cluster.state.userNames(tenant: Cluster.defaultTenant).count }
                return .idle
            }
        ]
    }

    var health: [ComponentHealth] { [ComponentHealth(name: "census", status: .ok)] }
    var routeGroups: [any RouteGroup] { [self] }
    var schemas: [NamedSchema] { [("Census", Schemas.record(["free_seats": Schemas.integer]))] }

    var routes: [Route] {
        [
            // The path also matches /api/v1/users/{name}, which an earlier group declares.
            Route(
                method: .get, path: "/api/v1/users/census", access: .needs(.readUsers), operation: "read_census",
                summary: "Get the number of free seats.", responses: [.init(200, "The census.", schema: "Census")]
            ) { [self] _ in
                let free = seats - users.withLock { $0 }
                return .json { $0.field("free_seats", free) }
            }
        ]
    }
}

@Suite("Node features")
struct FeatureTests {
    private static func node(in directory: TemporaryFolder, seats: Int) throws -> LocalNode {
        var node = LocalNode(directory: directory.path, workspaceRoots: [Checkout.root + "/docs"])
        try node.initialize()
        node.features.append(CensusFeature.self)
        node.overrides = ["census.seats=\(seats)"]
        return node
    }

    @Test("a feature's setting is validated and printed like any other")
    func setting() throws {
        let directory = try TemporaryFolder()
        #expect(try Self.node(in: directory, seats: 7).configuration().description.contains("census:\n  seats: 7"))
        let failure = #expect(throws: CommandFailure.self) { try Self.node(in: directory, seats: 0).configuration() }
        #expect(failure?.message.contains("census.seats (--set): must be a whole number from 1 to 1000") == true)
    }

    @Test("one file and one list entry add a setting, a route and a duty to a running node", .timeLimit(.minutes(2)))
    func running() async {
        // A node sets up the logging and the signal handlers of its process.
        await #expect(processExitsWith: .success) { try await FeatureTests.runNode() }
    }

    fileprivate static func runNode() async throws {
        let directory = try TemporaryFolder()
        defer { withExtendedLifetime(directory) {} }
        let node = try node(in: directory, seats: 7)
        let key = try String(contentsOfFile: node.keyFile, encoding: .utf8).trimmingCharacters(in: .newlines)
        let signals = ProcessSignals()
        var client: Task<Void, any Error>?
        try await node.run(
            signals: signals,
            ready: { url, _ in
                client = Task { [requests = signals.continuation] in
                    defer { requests.yield(.end) }
                    try await useFeature(port: try #require(URL(string: url)?.port), key: key)
                }
            })
        try await #require(client).value
    }

    private static func useFeature(port: Int, key: String) async throws {
        let connection = try await RawConnection.open(port: port)
        defer { connection.close() }
        func get(_ path: String) async throws -> JSONValue {
            try #require(JSONValue.read(try await connection.request("GET", path, key: key).body))
        }
        func expectFreeSeats(_ count: Int64) async throws {
            let deadline = ContinuousClock.now + .seconds(30)
            while try await get("/api/v1/users/census")["free_seats"] != .integer(count) {
                try #require(ContinuousClock.now < deadline, "the duty did not report \(count) free seats")
                try await Task.sleep(for: .milliseconds(20))
            }
        }

        try await expectFreeSeats(6)
        let user = #"{"name": "second", "password": "correct horse battery staple", "roles": ["viewer"]}"#
        let created = try await connection.request("POST", "/api/v1/users", body: user, key: key)
        try #require(created.status == 201, "\(created.text)")
        try await expectFreeSeats(5)

        let contract = try await get("/openapi.json")
        try #require(contract["paths"]?["/api/v1/users/census"]?["get"]?["operationId"] == "read_census")
        try #require(contract["components"]?["schemas"]?["Census"] != nil)
        let components = try await get("/api/v1/health")["components"]?.arrayValue
        try #require(components?.last?["name"] == "census")
        try #require(try await connection.request("GET", "/api/v1/users/census", key: nil).status == 401)
    }
}
