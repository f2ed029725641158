import Foundation
import Programs

/// Network faults are routing rules of the sandbox, through which every packet between two nodes passes.
extension Injection {
    /// Above the routing tables that the kernel reserves.
    private var table: Int { 1_000 + number }

    /// As `ip rule` takes them. With the incoming device, so that a packet is not diverted a second time.
    func selectors(of links: Set<Link>) -> [String] { links.map { "iif \($0.from) to \(cluster.host(of: $0.to))" } }

    /// Drops the packets of these links without a word to the sender.
    /// - Parameter end: undoes it, if not the injection's own rollback.
    func cut(_ links: Set<Link>, until end: Rollback? = nil) async throws {
        guard !links.isEmpty else { throw DrillError.failed("the selected nodes have no link to cut") }
        try await addRules(selectors(of: links).map { "\($0) blackhole" }, until: end ?? rollback)
    }

    /// Diverts the selected packets through a `LinkEmulator`.
    func impair(_ selectors: [String], by impairment: Impairment) async throws {
        let device = "impair\(number)"
        let emulator = try LinkEmulator(device: device, queue: PacketQueue(impairment, seed: seed))
        rollback.add { journal.note("the impaired links received \(emulator.stop()) packets") }
        try await ip(["link set \(device) up", "route add default dev \(device) table \(table)"])
        try await addRules(selectors.map { "\($0) table \(table)" }, until: rollback)
        try await wait(for: "a packet on the impaired links") { emulator.packets > 0 }
    }

    private func addRules(_ rules: [String], until end: Rollback) async throws {
        try await ip(rules.map { "rule add \($0)" })
        end.add { try await ip(rules.map { "rule delete \($0)" }) }
    }

    /// In one process, so that all take effect at nearly the same moment.
    private func ip(_ commands: [String]) async throws {
        let file = "\(cluster.folder)/routing-\(number)"
        try commands.map { $0 + "\n" }.joined().write(toFile: file, atomically: false, encoding: .utf8)
        try await Script.run(["ip", "-batch", file], timeout: Limits.script)
    }
}
