import Secrets
import Testing

@testable import Orchestration

@Suite("The status of a keyring's keys")
struct KeyringReportTests {
    private typealias Report = NodeKeyring.Report

    private static let rotated = Report(keyIDs: ["new", "old"])

    /// The status of the key `old` in a cluster whose first node has `rotated`.
    private func status(second: Report?, sealsValue: Bool = false, isStoreDown: Bool = false) -> KeyringReport.Status? {
        var report = KeyringReport(nodes: [
            NodeKeyring(name: "n1", report: Self.rotated), NodeKeyring(name: "n2", report: second),
        ])
        if sealsValue { report.count(.checkpoints, sealedWith: "old") }
        if isStoreDown { report.markUnchecked("PostgreSQL") }
        return report.keys.first { $0.id == "old" }?.status
    }

    @Test("a key is unused only if every node and store was checked")
    func unused() {
        #expect(status(second: Self.rotated) == .unused)
        #expect(status(second: Report(keyIDs: ["new", "old"], unsettledKeyIDs: ["new"])) == .unused)
        #expect(status(second: Self.rotated, isStoreDown: true) == .unknown)
        let doubtful: [Report?] = [
            nil, Report(), Report(keyIDs: ["new"]), Report(problem: "unreadable"),
            Report(keyIDs: ["new", "old"], unsettledKeyIDs: ["old"]),
            Report(keyIDs: ["new", "old"], hasDatabase: true),
        ]
        for second in doubtful { #expect(status(second: second) == .unknown, "\(String(describing: second))") }
    }

    @Test("a key that seals a value, or is the first of any node, is needed")
    func needed() {
        #expect(status(second: Self.rotated, sealsValue: true) == .inUse)
        #expect(status(second: Report(keyIDs: ["old", "new"])) == .active)
        #expect(status(second: Report(keyIDs: ["new"]), sealsValue: true) == .missing)
    }

    @Test("keys that are in no file come last, and unencrypted values belong to no key")
    func order() {
        var report = KeyringReport(nodes: [NodeKeyring(name: "n1", report: Self.rotated)])
        report.count(.secrets, sealedWith: "lost")
        report.count(.resumeData, sealedWith: "")
        #expect(report.keys.map(\.id) == ["new", "old", "lost"])
        #expect(report.keys.map(\.status) == [.active, .unused, .missing])
        #expect(report.unsealed == [.resumeData: 1])
    }

    @Test("a key is unsettled during a write, and for a while after it")
    func settling() {
        let activity = SecretVault(keyringFile: "").activity
        activity.beginWrite(with: "old")
        #expect(activity.unsettledKeys(at: .now + KeyActivity.settlingTime) == ["old"])
        let beforeEnd = ContinuousClock.now
        activity.endWrite(with: "old")
        #expect(activity.unsettledKeys(at: beforeEnd + KeyActivity.settlingTime - .seconds(1)) == ["old"])
        #expect(activity.unsettledKeys(at: .now + KeyActivity.settlingTime) == [])
    }
}
