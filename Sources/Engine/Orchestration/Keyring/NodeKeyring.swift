import Secrets

/// What one member has reported about its keyring file.
public struct NodeKeyring: Sendable {
    /// Travels between nodes as JSON, so a release may only add optional members.
    struct Report: Codable, Sendable {
        /// In the order of the file; empty without a file.
        var keyIDs: [String] = []
        /// Why the file cannot be used.
        var problem: String?
        /// See `KeyActivity.unsettledKeys`.
        var unsettledKeyIDs: [String] = []
        var hasDatabase = false
    }

    public let name: String
    /// Nil if the node did not respond.
    let report: Report?

    /// Nil if the node did not respond, or cannot use its file.
    public var keyIDs: [String]? { report?.problem == nil ? report?.keyIDs : nil }

    var usableKeys: MemberKeys { MemberKeys(name: name, keyIDs: keyIDs ?? []) }
}

extension [NodeKeyring] {
    /// The reasons why the nodes are not known to have the same keyring and the same stores.
    var disagreements: [String] {
        var reasons: [String] = compactMap { node in
            guard let report = node.report else {
                return "\(node.name) did not report its keyring; start, upgrade or remove that node"
            }
            return report.problem.map { "\(node.name): \($0)" }
        }
        if Set(compactMap(\.keyIDs)).count > 1 {
            let files = filter { $0.keyIDs != nil }.map(\.usableKeys.description)
            reasons.append("the keyring files differ (\(files.joined(separator: "; "))); give every node the same file")
        }
        if Set(compactMap(\.report?.hasDatabase)).count > 1 {
            reasons.append("only some nodes use PostgreSQL; set postgres.url on every node")
        }
        return reasons
    }
}
