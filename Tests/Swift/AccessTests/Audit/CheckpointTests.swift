import ClusterState
import Logging
import Raft
import SwiftProtobuf
import Testing

@testable import Access

@Suite("Signed checkpoints of the audit chain")
struct CheckpointTests {
    private let key = SigningKey(madeAt: 0)

    /// A chain that knows a key, and something that was done.
    private func log(publishing key: SigningKey) throws -> TestLog {
        let log = try TestLog()
        try log.apply(
            .credentialPut(
                .with {
                    $0.id = key.id
                    $0.spec.signingKey.jwk = key.jwk
                }), act: .publication(of: key.jwk, id: key.id, by: NodeID(1)))
        try act(log)
        return log
    }

    private func act(_ log: TestLog) throws {
        try log.apply(
            .audited(
                .with {
                    $0.acts = [
                        .with { ($0.actor, $0.action, $0.resultCode) = ("alice", "audit.export", .done) }
                    ]
                }))
    }

    private func checkpoints(_ log: TestLog, leads: Bool = true) -> AuditCheckpoints {
        AuditCheckpoints(
            log: log, node: NodeID(1), leads: { leads },
            sign: { [key] payload in
                key.signed(payload, header: #"{"alg":"ES256","kid":"\#(key.id)"}"#)
            }, clock: { 1_800_000_000_000_000 }, logger: Logger(label: "audit") { _ in SwiftLogNoOpLogHandler() })
    }

    private func vouchers(in lines: [String]) -> [AuditVoucher] {
        let reader = CheckpointReader()
        return lines.map { reader.voucher(in: $0) }
    }

    @Test("whoever has the chain can check its checkpoints, and needs nothing else")
    func checked() async throws {
        let log = try log(publishing: key)
        let place = log.state.auditHead.place
        await checkpoints(log).note()
        #expect(vouchers(in: log.lines) == [.none, .none, .place(place)])
    }

    @Test("there is one while there is anything new, by the leader")
    func due() async throws {
        let log = try log(publishing: key)
        await checkpoints(log, leads: false).note()
        #expect(log.lines.count == 2)
        for _ in 0..<3 { await checkpoints(log).note() }
        #expect(log.lines.count == 3)
        try act(log)
        await checkpoints(log).note()
        #expect(log.lines.count == 5)
    }

    @Test("a checkpoint counts for nothing that another key has signed, or that was changed")
    func forged() async throws {
        let log = try log(publishing: SigningKey(madeAt: 0))
        await checkpoints(log).note()
        #expect(vouchers(in: log.lines).last == .unsigned)
        let sound = try self.log(publishing: key)
        await checkpoints(sound).note()
        var lines = sound.lines
        let details = try #require(AuditLine.member("details", of: lines[2]))
        var parts = details.split(separator: ".").map(String.init)
        parts[1] = Base64.urlText(Array(#"{"number":2,"hash":"","cluster_id":"test-cluster","time":0}"#.utf8))
        lines[2] = lines[2].replacing(details, with: parts.joined(separator: "."))
        #expect(vouchers(in: lines).last == .unsigned)
    }
}
