/// Where the audit chain is not what the cluster has written.
public struct AuditFault: Error, Equatable, Sendable, CustomStringConvertible {
    public enum Reason: String, Sendable {
        /// The record does not follow from the one before it: something was changed, moved or put in here.
        case changed
        case missing
        /// The cluster has written no record of this number, or not here.
        case unexpected
        /// Somebody knows the record with another hash: it, or one since the last that was vouched for, was changed
        /// together with all hashes behind it.
        case contradicted
        /// A checkpoint that no key of the cluster has signed.
        case unsigned
    }

    /// Of the first record that is wrong.
    public let number: UInt64
    public let reason: Reason

    public init(_ reason: Reason, at number: UInt64) {
        self.number = number
        self.reason = reason
    }

    public var description: String {
        switch reason {
        case .changed: "record \(number) does not chain to the previous record: it was changed, moved or inserted"
        case .missing: "record \(number) is missing"
        case .unexpected: "the cluster did not write record \(number) at this position"
        case .contradicted:
            "record \(number), or one shortly before it, was changed and the following hashes were recomputed"
        case .unsigned: "the checkpoint in record \(number) is not signed by a key known to the chain"
        }
    }
}

/// What a record says about those before it.
public enum AuditVoucher: Equatable, Sendable {
    case none
    /// A signed checkpoint: the chain has this place.
    case place(AuditPlace)
    /// A checkpoint without a good signature.
    case unsigned
}

/// Follows the audit chain, wherever the records lie.
public struct AuditWalk: Sendable {
    /// Records whose hashes are remembered. A checkpoint is about one a little before itself: as many as the log takes
    /// while a leader signs and proposes.
    private static let window = 65_536

    /// Taken on trust.
    private let origin: AuditPlace
    /// The last record that follows from those before it.
    public private(set) var place: AuditPlace
    /// Good ones.
    public private(set) var checkpoints = 0
    /// The last record that a checkpoint vouches for; 0 for none.
    public private(set) var vouchedThrough: UInt64 = 0
    /// By number, modulo the window.
    private var recent = [StateHash](repeating: .zero, count: AuditWalk.window)

    /// - Parameter origin: where a part of the chain begins, such as that behind records which are lost.
    public init(after origin: AuditPlace = .start) {
        self.origin = origin
        place = origin
        recent[Self.position(origin.number)] = origin.hash
    }

    /// Records that were taken.
    public var count: UInt64 { place.number - origin.number }

    /// Goes on to the next record; nil if it is that. After a fault there is nothing to go on from.
    /// - Parameter hash: that which lies beside the line; nil where there are only lines.
    public mutating func take(_ number: UInt64, _ line: String, hash: [UInt8]? = nil) -> AuditFault? {
        let expected = place.number + 1
        if number > expected { return AuditFault(.missing, at: expected) }
        if number < expected { return AuditFault(.unexpected, at: number) }
        let next = place.next(line)
        if let hash, StateHash(bytes: hash) != next.hash { return AuditFault(.changed, at: number) }
        place = next
        recent[Self.position(number)] = next.hash
        return nil
    }

    /// Compares the chain with what the last record says of it.
    public mutating func heed(_ voucher: AuditVoucher) -> AuditFault? {
        switch voucher {
        case .none: return nil
        // A part of the chain may lack the key, or the record that is vouched for: such a checkpoint counts for nothing.
        case .unsigned: return origin == .start ? AuditFault(.unsigned, at: place.number) : nil
        case .place(let vouched):
            if vouched.number < origin.number { return nil }
            guard vouched.number > 0, vouched.number <= place.number,
                place.number - vouched.number < UInt64(Self.window),
                recent[Self.position(vouched.number)] == vouched.hash
            else { return AuditFault(.contradicted, at: min(vouched.number, place.number)) }
            checkpoints += 1
            vouchedThrough = max(vouchedThrough, vouched.number)
            return nil
        }
    }

    private static func position(_ number: UInt64) -> Int { Int(number % UInt64(window)) }
}
