import Foundation
import JSON
import Testing

/// Disks that have not kept what they were given.
extension ProcessTests {
    @Test(
        "a member whose log is damaged keeps it for a look, and votes again by itself; nobody behind the balancer notices"
    )
    func diskIsDamaged() async throws {
        try await ClusterProcesses.run { cluster in
            let load = Load(cluster)
            try await load.run(throughBalancer: 4, toEachNode: 0, paceMilliseconds: Load.pace) {
                try await load.goOn()
                let victim = try await cluster.leader()
                try await cluster.kill(victim, "KILL")
                try cluster.damageLog(of: victim)
                try await load.goOn()
                try await cluster.start(victim)
                do {
                    try await until("it votes again") {
                        let member = try await cluster.member(victim, asSeenBy: cluster.balancerPort)
                        return member?["role"] == .string("voter") && member?["availability"] == .string("available")
                    }
                } catch {
                    let member = try await cluster.member(victim, asSeenBy: cluster.balancerPort)
                    Issue.record("\(String(describing: member)); \(try cluster.log(of: victim).suffix(8))")
                    throw error
                }
                try await cluster.waitUntilReady()
                #expect(
                    FileManager.default.fileExists(
                        atPath: "\(cluster.folder)/nodes/\(victim)/data/set-aside/identity"))
                let critical = try cluster.log(of: victim).last { $0["level"] == .string("critical") }
                #expect(critical?["metadata"]?["reason"]?.stringValue?.contains("the log is damaged") == true)
                try await load.goOn()
            }
            #expect(load.report.failedThroughBalancer == [])
            #expect(load.report.contradictions == [])
            try await cluster.waitUntilQuiet()
            #expect(try await cluster.hashesAtOneIndex().hashes.count == 1)
        }
    }
}

extension ClusterProcesses {
    /// Changes one byte behind the header of the oldest segment, which was synced long ago.
    func damageLog(of node: String) throws {
        let folder = "\(folder)/nodes/\(node)/data"
        let names = try FileManager.default.contentsOfDirectory(atPath: folder).filter { $0.hasSuffix(".wal") }
        let oldest = try #require(names.min())
        let file = try #require(FileHandle(forUpdatingAtPath: "\(folder)/\(oldest)"))
        try file.seek(toOffset: 4096)
        let byte = try #require(try file.read(upToCount: 1)?.first)
        try file.seek(toOffset: 4096)
        try file.write(contentsOf: [~byte])
        try file.close()
    }
}
