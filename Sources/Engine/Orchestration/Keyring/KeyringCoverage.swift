import Raft
import Secrets

/// Compares the keyrings of the running members with each other and with the keys that seal stored values.
struct KeyringCoverage: Sendable {
    /// The running members that have reported, including this node.
    private(set) var members: [NodeID: NodeKeyring] = [:]
    var keysInUse: Set<String> = []

    /// A key that a member has just removed may have been resealed since the last scan, as in every rotation. It
    /// counts as in use again only if the next scan finds it.
    mutating func update(members: [NodeID: NodeKeyring]) {
        let wasEverywhere = keysInUse.filter { namesOfMembers(without: $0) == nil }
        self.members = members
        keysInUse.subtract(wasEverywhere.filter { namesOfMembers(without: $0) != nil })
    }

    /// The key IDs of each keyring file that some running member has.
    var distinctFiles: Set<[String]> { Set(files.map(\.keyIDs)) }

    /// Nil if the member is down or has not reported.
    func missingKeys(of node: NodeID) -> Set<String>? {
        members[node].map { keysInUse.subtracting($0.usableKeys.keyIDs) }
    }

    /// Whether `node` can open everything that `other` can, and more. This order has no cycles, so leadership that
    /// follows it comes to rest.
    func hasMoreKeys(_ node: NodeID, than other: NodeID) -> Bool {
        guard let missing = missingKeys(of: node), let otherMissing = missingKeys(of: other) else { return false }
        return missing.isStrictSubset(of: otherMissing)
    }

    /// Whether `node` is known to lack a key in use that `other` has.
    func lacksKey(_ node: NodeID, of other: NodeID) -> Bool {
        guard let missing = missingKeys(of: node), let otherMissing = missingKeys(of: other) else { return false }
        return !missing.isSubset(of: otherMissing)
    }

    var isSealingBlocked: Bool { files.hasKeys && files.firstSharedKey(of: files.flatMap(\.keyIDs)) == nil }

    /// Whether the files are identical and have every key in use.
    var isSettled: Bool {
        distinctFiles.count <= 1 && files.allSatisfy { keysInUse.isSubset(of: $0.keyIDs) }
    }

    /// What an operator has to correct, each with its remedy. The steps of a correct rotation cause none.
    var problems: [String] {
        let unusable = sortedMembers.compactMap { member in member.report?.problem.map { "\(member.name): \($0)" } }
        return unusable + keysInUse.sorted().compactMap(problem(ofKeyInUse:)) + sealingProblems
    }

    private var sortedMembers: [NodeKeyring] { members.sorted { $0.key < $1.key }.map(\.value) }
    private var files: [MemberKeys] { sortedMembers.map(\.usableKeys) }

    private func namesOfMembers(without id: String) -> String? {
        let names = files.filter { !$0.keyIDs.contains(id) }.map(\.name)
        return names.isEmpty ? nil : names.joined(separator: ", ")
    }

    private func problem(ofKeyInUse id: String) -> String? {
        guard let names = namesOfMembers(without: id) else { return nil }
        guard let holder = files.first(where: { $0.keyIDs.contains(id) }) else {
            return "no running member has the key \(id), which seals stored values; add it to every keyring file, "
                + "or see \"A lost key\" in docs/keyring.md"
        }
        return "the key \(id) seals stored values and is missing on \(names); copy it from the keyring file of "
            + holder.name
    }

    private var sealingProblems: [String] {
        guard !isSealingBlocked else { return [SecretError.noSharedKey(files).description] }
        return Set(files.compactMap(\.keyIDs.first)).subtracting(keysInUse).sorted().compactMap { id in
            namesOfMembers(without: id).map {
                "the first key \(id) seals nothing while it is missing on \($0); add it to every keyring file"
            }
        }
    }
}
