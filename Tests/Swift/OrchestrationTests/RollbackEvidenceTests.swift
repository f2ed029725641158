import ClusterState
import Raft
import Storage
import Testing

@testable import Orchestration

@Suite("Whether PostgreSQL has a later history than the log")
struct RollbackEvidenceTests {
    private typealias Verdict = RollbackEvidence.Verdict

    /// A node that has just started. Term 5 began after index 100, and the log has reached index 200.
    private func node(leads: Bool, record: RollbackRecord? = nil) -> RollbackEvidence {
        RollbackEvidence(
            revision: revision(200), term: 5, machineVersion: RollbackEvidence.allLeadersCheckSince,
            beforeTerm: revision(100), reported: revision(90), record: record, isLeader: leads, hasPassed: false)
    }

    private func revision(_ index: UInt64) -> Revision { Revision(generation: 1, index: LogIndex(index)) }

    private func record(_ status: RollbackRecord.Status, term: UInt64, through index: UInt64 = 50) -> RollbackRecord {
        RollbackRecord(status, sharedThrough: revision(index), generation: 1, term: term)
    }

    private func verdict(_ evidence: RollbackEvidence, database index: UInt64, mayWait: Bool = true) -> Verdict {
        let progress = DatabaseProgress(
            cluster: ClusterIdentity(clusterID: "c", generation: 1), reported: revision(index), newest: revision(index))
        return evidence.verdict(on: progress, mayWait: mayWait)
    }

    private func rolledBack(after index: UInt64) -> Verdict { .rolledBack(sharedThrough: revision(index)) }

    @Test("a leader that has written nothing finds a later history although its log has grown past it")
    func newLeader() {
        let leader = node(leads: true)
        #expect(leader.verdict(on: nil, mayWait: true) == .consistent)
        #expect(verdict(leader, database: 100) == .consistent)
        #expect(verdict(leader, database: 101) == rolledBack(after: 100))
        #expect(verdict(leader, database: 900) == rolledBack(after: 100))
    }

    @Test("a node that may have written compares with its whole log", arguments: [true, false])
    func runningNode(leads: Bool) {
        var running = node(leads: leads, record: record(.uncheckedInAllTerms, term: 5))
        running.hasPassed = true
        #expect(verdict(running, database: 200) == .consistent)
        #expect(verdict(running, database: 201) == rolledBack(after: 90))
        #expect(running.recordForOutage == nil)
    }

    @Test("a follower waits for its leader only if the leader has not reported what PostgreSQL has of its term")
    func follower() {
        var follower = node(leads: false)
        #expect(verdict(follower, database: 100) == .consistent)
        #expect(verdict(follower, database: 150) == .waitForLeader)
        #expect(verdict(follower, database: 150, mayWait: false) == .consistent)
        #expect(verdict(follower, database: 201) == .waitForLeader)
        #expect(verdict(follower, database: 201, mayWait: false) == rolledBack(after: 90))
        follower.reported = revision(120)
        #expect(verdict(follower, database: 150) == .consistent)
        #expect(follower.recordForOutage == nil)
    }

    @Test("the record of an outage counts only if no leader of an earlier release can have written since")
    func earlierLeaders() {
        let cases: [(record: RollbackRecord, leads: Bool, expected: Verdict)] = [
            (record(.unchecked, term: 5), false, rolledBack(after: 50)),
            (record(.unchecked, term: 4), true, rolledBack(after: 50)),
            (record(.unchecked, term: 4), false, .waitForLeader),
            (record(.unchecked, term: 3), true, .consistent),
            (record(.uncheckedInAllTerms, term: 1), true, rolledBack(after: 50)),
            (record(.uncheckedInAllTerms, term: 1), false, rolledBack(after: 50)),
            (record(.detected, term: 1), false, rolledBack(after: 50)),
        ]
        for (record, leads, expected) in cases {
            #expect(verdict(node(leads: leads, record: record), database: 70) == expected, "\(record), \(leads)")
        }
    }

    @Test("a detected rollback ends if PostgreSQL no longer has the later history")
    func olderDatabase() {
        #expect(verdict(node(leads: false, record: record(.detected, term: 1)), database: 50) == .consistent)
    }

    @Test("a record binds later leaders only after it was seen in its own term, at a version that all of them check")
    func outage() {
        var leader = node(leads: true)
        #expect(leader.recordForOutage == record(.unchecked, term: 5, through: 100))
        leader.record = record(.unchecked, term: 4)
        #expect(leader.recordForOutage == record(.unchecked, term: 5))
        leader.record = leader.recordForOutage
        #expect(leader.recordForOutage == record(.uncheckedInAllTerms, term: 5))
        leader.machineVersion -= 1
        #expect(leader.recordForOutage == nil)
        for status in [RollbackRecord.Status.uncheckedInAllTerms, .detected, .accepting] {
            #expect(node(leads: true, record: record(status, term: 1)).recordForOutage == nil)
        }
    }
}
