import FoundationEssentials
import SwiftProtobuf
import TextEncoding

/// The usage ledger and the audit chain outlive an erasure. They have only keyed digests of labels and of conversations'
/// keys, so that a reader of the database cannot test a guess.
extension ClusterState {
    public static let digestKeyBytes = 32
    private static let keyedDigestBytes = 16

    public var hasDigestKey: Bool { !digestKey.isEmpty }

    private var digestKey: Data { tables.cluster[SingleKey()]?.digestKey ?? Data() }

    mutating func apply(_ command: DigestKeyCreated) -> Outcome {
        guard command.key.count == Self.digestKeyBytes else { return .rejected(.invalid(field: "key")) }
        guard !hasDigestKey else { return .done(count: 0) }
        changeCluster { $0.digestKey = command.key }
        return .done(count: 1)
    }

    /// The same under all owners. Nil until the cluster has its key.
    public func keyedDigest(ofLabel label: String, tenant: String) -> String? {
        keyedDigest(of: Customer(label, user: "", team: ""), tenant: tenant)
    }

    /// It starts with the digest of the label, so that the ledger can be searched with and without the owner.
    public func ledgerDigest(of customer: Customer, tenant: String) -> String? {
        guard let label = keyedDigest(ofLabel: customer.label, tenant: tenant) else { return nil }
        return keyedDigest(of: customer, tenant: tenant).map { label + $0 }
    }

    func keyedDigest(of customer: Customer, tenant: String) -> String? {
        keyedDigest(of: customer.bytes(tenant: tenant))
    }

    /// What the audit chain calls the subject of a command that names a customer or a conversation.
    func keyedResource(of body: Command.OneOf_Body?) -> String? {
        func resource(_ name: ConversationName) -> String? {
            keyedDigest(of: ConversationDigest(name, tenant: entry.tenant).bytes).map { "conversation/\($0)" }
        }
        if case .customerErasureStarted(let command) = body {
            return keyedDigest(of: command.customer, tenant: entry.tenant).map { "customer/\($0)" }
        }
        if case .conversationDeleted(let command) = body { return resource(command.name) }
        if case .conversationChanged(let command) = body { return resource(command.name) }
        if case .conversationLossAccepted(let command) = body, command.hasName { return resource(command.name) }
        return nil
    }

    private func keyedDigest(of bytes: [UInt8]) -> String? {
        guard hasDigestKey else { return nil }
        // The second hash has an input of one length, which rules out length extension.
        return Hexadecimal.text(SHA256.hash(digestKey + SHA256.hash(bytes).bytes).bytes.prefix(Self.keyedDigestBytes))
    }
}
