import FoundationEssentials
import SwiftProtobuf

/// The static limits belong to the state machine version.
extension ConversationTokenLimits {
    public static let longestSeconds: UInt32 = 24 * 60 * 60
    /// A further token ends the conversation's oldest.
    static let tokensPerConversation = 256
    static let tokens = 200_000
    static let recheckMilliseconds: UInt64 = 10 * 60 * 1_000
    static let rateWindowMicroseconds: UInt64 = 60_000_000

    fileprivate var isValid: Bool {
        budgetMicroUsd > 0 && ![messages, messagesPerMinute, messageBytes, queuedTurns, connections].contains(0)
    }
}

extension ConversationTokenRecord {
    fileprivate static let senderPrefix = "token:"
    private static let digestBytes = 32

    /// Its name as the sender of a message, or as the user who cancels or approves. No user has such a name.
    public var sender: String { Self.sender(id) }
    public var budgetLeft: UInt64 { spec.limits.budgetMicroUsd - min(spec.limits.budgetMicroUsd, spentMicroUsd) }

    var hasEnded: Bool { !spec.hasName }
    var creatorKey: BytesKey { BytesKey([tenant.utf8, spec.createdBy.utf8]) }

    public static func sender(_ id: UInt64) -> String { senderPrefix + String(id, radix: 16) }

    func isValid(_ limits: Limits) -> Bool {
        (hasEnded || spec.name.isValid(limits)) && spec.limits.isValid && spec.secretDigest.count == Self.digestBytes
            && (1...limits.principalBytes).contains(spec.createdBy.utf8.count)
            && spec.credential.utf8.count <= limits.credentialIDBytes
            && spec.ownedCustomer?.isValid(limits) != false && tenant.utf8.count <= TaskKey.maximumTenantBytes
    }

    /// What `rateEmptyAt` is after one more message.
    func rateEmptyAt(sendingAt now: ClusterTime) -> UInt64 {
        let share = ConversationTokenLimits.rateWindowMicroseconds / UInt64(spec.limits.messagesPerMinute)
        return max(rateEmptyAt, now.microseconds).addingSaturated(share)
    }
}

extension TurnRecord {
    public var isFromToken: Bool { isPublic && sender.utf8.starts(with: ConversationTokenRecord.senderPrefix.utf8) }
}
