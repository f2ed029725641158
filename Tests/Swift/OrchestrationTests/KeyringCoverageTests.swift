import Raft
import Testing

@testable import Orchestration

@Suite("Comparing the keyrings of the running members")
struct KeyringCoverageTests {
    /// Each character is a key ID, and each file belongs to the next node from 1 on.
    private func coverage(_ files: [String], inUse: String) -> KeyringCoverage {
        var members: [NodeID: NodeKeyring] = [:]
        for (number, file) in zip(UInt64(1)..., files) {
            members[NodeID(number)] = NodeKeyring(
                name: "n\(number)", report: NodeKeyring.Report(keyIDs: file.map(String.init)))
        }
        var coverage = KeyringCoverage()
        coverage.update(members: members)
        coverage.keysInUse = Set(inUse.map(String.init))
        return coverage
    }

    @Test("a key that was just removed is missing only if the next scan finds it, and one that was missing stays so")
    func removal() {
        var current = coverage(["ba", "ba"], inUse: "abc")
        current.update(members: coverage(["b", "ba"], inUse: "").members)
        #expect(current.missingKeys(of: NodeID(1)) == ["c"])
    }

    @Test(
        "no step of a rotation is a problem",
        arguments: [
            (["", ""], ""), (["ab", "a"], "a"), (["ba", "ab"], "a"), (["ba", "ab"], "ab"), (["b", "ba"], "b"),
        ])
    func rotation(files: [String], inUse: String) {
        let coverage = coverage(files, inUse: inUse)
        #expect(coverage.problems.isEmpty && !coverage.isSealingBlocked)
        #expect(!coverage.hasMoreKeys(NodeID(1), than: NodeID(2)) && !coverage.hasMoreKeys(NodeID(2), than: NodeID(1)))
    }

    @Test(
        "a problem names the key and the members that lack it",
        arguments: [
            (["a", "a", "b"], "a", "the key a seals stored values and is missing on n3; copy it", true),
            (["a", "", ""], "a", "is missing on n2, n3; copy it from the keyring file of n1", true),
            (["a", "b"], "", "no key in common (n1 has a; n2 has b)", true),
            (["ba", "a"], "a", "the first key b seals nothing while it is missing on n2", false),
            (["b", "b"], "ab", "no running member has the key a", false),
        ])
    func problems(files: [String], inUse: String, expected: String, isBlocked: Bool) {
        let coverage = coverage(files, inUse: inUse)
        #expect(coverage.problems.first?.contains(expected) == true, "\(coverage.problems)")
        #expect(coverage.isSealingBlocked == isBlocked)
        #expect(!coverage.isSettled)
    }

    @Test("leadership moves only to a member that can open strictly more")
    func succession() {
        let coverage = coverage(["x", "a", "b", "ab", "ba"], inUse: "abc")
        let successors = (UInt64(1)...6).map { node in
            (UInt64(1)...6).filter { coverage.hasMoreKeys(NodeID($0), than: NodeID(node)) }
        }
        // Node 6 has not reported.
        #expect(successors == [[2, 3, 4, 5], [4, 5], [4, 5], [], [], []])
        #expect(coverage.lacksKey(NodeID(2), of: NodeID(3)) && !coverage.lacksKey(NodeID(4), of: NodeID(5)))
    }
}
