import Foundation
import RaftServer
import Testing

@testable import Node

@Suite("Nodes that enrol themselves", .serialized, .timeLimit(.minutes(5)))
struct EnrolmentTests {
    @Test("a node that listens on every address tells the others the one by which they reach it")
    func advertised() throws {
        let yaml = """
            cluster: {id: c, node: 1, data_folder: /d, listen: "0.0.0.0:7", insecure: true, members: [{id: 1, peer: "a:7"}]}
            http: {api_key_file: /key}
            workspace: {roots: [/w]}
            """
        let sources = ConfigurationSources(yaml: yaml, environment: [:], overrides: [])
        let node = try NodeConfiguration(sources, secret: { _ in nil }, canRead: { _ in true })
        #expect(node.raftServer().advertised == PeerAddress("a:7"))
    }

    @Test("an empty folder founds nothing: the node waits for amas init, and ends when told to")
    func neverFounds() async throws {
        let nodes = try await TestNodes(1)
        try nodes.wipe(1)
        let first = try nodes.enrol(1)
        #expect(await first.says("waiting to join the cluster"))
        #expect(await first.end(SIGTERM) == 0)
        #expect(!FileManager.default.fileExists(atPath: nodes.data(1)))

        let second = try nodes.enrol(1)
        #expect(await second.says("waiting to join the cluster"))
        #expect(try await Binary.run("init", "--new-cluster", "--config", nodes.file(1)).code == 0)
        try await nodes.waitUntilReady([1: second])
    }

    @Test("a gateway comes back after a crash and after it has left; a node that is no voter does not become one")
    func gateway() async throws {
        let nodes = try await TestNodes(2, founders: 1)
        try nodes.wipe(2)
        let voter = try nodes.enrol(1)
        let stranger = try nodes.enrol(2, nodes.namingItself(2))
        #expect(await stranger.says("member 2 is not a voter"))
        #expect(await stranger.end(SIGTERM) == 0)
        for signal in [SIGKILL, SIGTERM, SIGTERM] {
            let gateway = try nodes.enrol(2, ["--gateway"] + nodes.namingItself(2))
            try await nodes.waitUntilReady([1: voter, 2: gateway])
            #expect(await nodes.have(["voter", "gateway"]))
            guard await gateway.end(signal) != 128 + SIGKILL else { continue }
            #expect(await nodes.have(["voter"]), "\(gateway.error)")
        }
    }

    @Test("a wiped voter is replaced only by a quorum of the others, and its former folder stays out")
    func lostFolder() async throws {
        let nodes = try await TestNodes(3)
        try nodes.wipe(3)
        var (first, second, third) = (try nodes.enrol(1), try nodes.enrol(2), try nodes.enrol(3))
        #expect(await third.says("not all bootstrap members"))
        #expect(try await Binary.run("init", "--new-cluster", "--config", nodes.file(3)).code == 0)
        try await nodes.waitUntilReady([1: first, 2: second, 3: third])
        for process in [second, third] { _ = await process.end(SIGKILL) }
        try FileManager.default.moveItem(atPath: nodes.data(3), toPath: nodes.folder + "/former")
        third = try nodes.enrol(3)
        #expect(await third.says("no quorum"))
        second = try nodes.enrol(2)
        try await nodes.waitUntilReady([2: second, 3: third])
        #expect(await nodes.have(["voter", "voter", "voter"]))

        _ = await third.end(SIGKILL)
        let mistaken = try nodes.enrol(3, ["--gateway", "--set", "cluster.join=true"])
        #expect(await mistaken.says("member 3 is not a gateway"))
        #expect(await mistaken.end(SIGTERM) == 0)
        let former = try nodes.enrol(3, ["--set", "cluster.data_folder=\(nodes.folder)/former"])
        #expect(await former.wait() == 1 && former.error.contains("different data directory"), "\(former.error)")

        // With the folder that was taken it asks nobody.
        for process in [first, second] { _ = await process.end(SIGKILL) }
        third = try nodes.enrol(3)
        #expect(await third.says("serving"))
        (first, second) = (try nodes.enrol(1), try nodes.enrol(2))
        try await nodes.waitUntilReady([1: first, 2: second, 3: third])
    }
}

extension TestNodes {
    fileprivate func data(_ id: Int) -> String { "\(folder)/data\(id)" }

    fileprivate func wipe(_ id: Int) throws { try FileManager.default.removeItem(atPath: data(id)) }

    fileprivate func enrol(_ id: Int, _ flags: [String] = []) throws -> BinaryProcess {
        try BinaryProcess(["serve", "--config", file(id), "--enrol", url(1)] + flags)
    }

    fileprivate func namingItself(_ id: Int) -> [String] {
        ["--set", "cluster.members=[{id: \(id), peer: \"127.0.0.1:\(ports[id - 1].peer)\"}]"]
    }

    fileprivate func have(_ roles: [String]) async -> Bool {
        struct Status: Decodable {
            struct Member: Decodable { var role: String }
            var members: [Member]
        }
        return await Self.eventually {
            let body = try await get(1, "/api/v1/cluster").body
            return try JSONDecoder().decode(Status.self, from: Data(body.utf8)).members.map(\.role) == roles
        }
    }
}

extension BinaryProcess {
    fileprivate func says(_ text: String) async -> Bool { await TestNodes.eventually { error.contains(text) } }

    fileprivate func end(_ number: Int32) async -> Int32 {
        signal(number)
        return await wait()
    }
}
