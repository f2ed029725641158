import Foundation
import Secrets
import Testing

@Suite("Sealing and opening beside other members")
struct SharedKeyTests {
    private let directory = FileManager.default.temporaryDirectory.appending(path: "keyrings-\(UUID())")

    /// Each character of `keys` is repeated to a key. Without any, the file does not exist.
    private func vault(_ keys: String, others: [MemberKeys]? = []) throws -> SecretVault {
        try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
        let file = directory.appending(path: "keyring-\(keys)")
        if !keys.isEmpty {
            try Data(keys.map { String(repeating: $0, count: 64) }.joined(separator: "\n").utf8).write(to: file)
        }
        return SecretVault(keyringFile: file.path) { _ in others }
    }

    private func member(_ keys: String, named name: String = "n2") async throws -> MemberKeys {
        MemberKeys(name: name, keyIDs: try await vault(keys).keyIDs())
    }

    @Test(
        "a value is sealed with the first key that every running member has",
        arguments: [("ba", "ab", "b"), ("ba", "a", "a"), ("cba", "ab", "b"), ("", "", "")])
    func sharedKey(own: String, other: String, expected: String) async throws {
        defer { try? FileManager.default.removeItem(at: directory) }
        let sealed = try await vault(own, others: [member(other)]).seal([1, 2, 3], context: "c")
        #expect(try await sealed.keyID == member(expected).keyIDs.first ?? "")
        #expect(try await vault(other).open(sealed, context: "c") == [1, 2, 3])
    }

    // The key x is malformed.
    @Test(
        "without a shared key nothing is sealed, and nothing is left unencrypted",
        arguments: [("a", "b"), ("a", ""), ("", "a"), ("x", "a")])
    func noSharedKey(own: String, other: String) async throws {
        defer { try? FileManager.default.removeItem(at: directory) }
        let vault = try await vault(own, others: [member(other)])
        let members = try await [member(own == "x" ? "" : own, named: "this node"), member(other)]
        await #expect(throws: SecretError.noSharedKey(members)) { try await vault.seal([1], context: "c") }
        await #expect(throws: SecretError.noSharedKey(members)) { try await vault.checkSealing() }
        #expect(try await vault.seal([]).isEmpty)
    }

    @Test("nothing is sealed before the other members are known", arguments: ["a", ""])
    func unknownMembers(own: String) async throws {
        defer { try? FileManager.default.removeItem(at: directory) }
        let vault = try vault(own, others: nil)
        await #expect(throws: SecretError.membersUnknown) { try await vault.seal([1], context: "c") }
    }

    @Test("a failure to open says whether another member has the key")
    func missingKey() async throws {
        defer { try? FileManager.default.removeItem(at: directory) }
        let sealed = try await vault("a").seal([1], context: "c")
        let elsewhere = SecretError.keyOnOtherMember(sealed.keyID, member: "n2")
        let cases: [(vault: SecretVault, error: SecretError)] = try await [
            (vault("b", others: [member("a")]), elsewhere),
            (vault("", others: [member("a")]), elsewhere),
            (vault("b", others: [member("b")]), .unknownKey(sealed.keyID)),
            (vault("b", others: nil), .membersUnknown),
        ]
        for (vault, error) in cases {
            await #expect(throws: error) { try await vault.open(sealed, context: "c") }
        }
        #expect(try await vault("a", others: nil).open(sealed, context: "c") == [1])
    }
}
