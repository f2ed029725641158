import Secrets

/// What each key seals, and whether it can be removed.
public struct KeyringReport: Sendable {
    public enum Status: String, CaseIterable, Sendable {
        /// It is the first key of some node, and seals new values.
        case active
        case inUse = "in_use"
        /// It seals values, and some node's file lacks it.
        case missing
        /// Everything was checked, and it seals nothing.
        case unused
        /// Nothing that it seals was found, but the check is incomplete.
        case unknown
    }

    public struct Key: Sendable {
        public let id: String
        public let status: Status
        public let seals: [SealedKind: Int]
    }

    public let nodes: [NodeKeyring]
    /// What could not be checked, and why. While there is any, the counts may be too low and no key is `unused`.
    public private(set) var unchecked: [String]
    /// By key ID. The empty ID counts the values that are not encrypted.
    private var counts: [String: [SealedKind: Int]] = [:]

    init(nodes: [NodeKeyring]) {
        self.nodes = nodes
        unchecked = nodes.disagreements
        for node in nodes {
            for id in node.report?.unsettledKeyIDs ?? [] where id != node.keyIDs?.first {
                unchecked.append(
                    "\(node.name) sealed a value with \(id) that may not be stored yet; "
                        + "list again in \(KeyActivity.settlingTime.components.seconds) seconds")
            }
        }
    }

    mutating func count(_ kind: SealedKind, sealedWith keyID: String, values: Int = 1) {
        counts[keyID, default: [:]][kind, default: 0] += values
    }

    mutating func markUnchecked(_ reason: String) { unchecked.append(reason) }

    /// The values that were stored while the cluster had no keyring.
    public var unsealed: [SealedKind: Int] { counts[""] ?? [:] }

    /// The keys in the order of the nodes' files, then those that are in no file.
    public var keys: [Key] {
        var seen: Set<String> = [""]
        let ids = nodes.compactMap(\.keyIDs).flatMap(\.self) + counts.keys.sorted()
        return ids.filter { seen.insert($0).inserted }
            .map { Key(id: $0, status: status(of: $0), seals: counts[$0] ?? [:]) }
    }

    private func status(of id: String) -> Status {
        let files = nodes.compactMap(\.keyIDs)
        let sealsValues = counts[id] != nil
        if sealsValues, files.contains(where: { !$0.contains(id) }) { return .missing }
        if files.contains(where: { $0.first == id }) { return .active }
        if sealsValues { return .inUse }
        return unchecked.isEmpty ? .unused : .unknown
    }
}
