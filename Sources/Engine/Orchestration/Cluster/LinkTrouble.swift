public import RaftServer

/// Why there is no link to a member, as a leader tells it to the others: one byte in its report.
public enum LinkTrouble: Equatable, Sendable {
    case closed, refused, timeout, unreachable, tls, noGreeting, violation
    case refusedHere(HandshakeRefusal.Reason)
    case refusedByPeer(HandshakeRefusal.Reason)

    /// Nil where the cause says nothing that lasts.
    init?(_ cause: LinkDownCause) {
        switch cause {
        case .closed: self = .closed
        case .refused: self = .refused
        case .timeout: self = .timeout
        case .unreachable: self = .unreachable
        case .handshake(.tls): self = .tls
        case .handshake(.silent), .handshake(.closed): self = .noGreeting
        case .handshake(.refusedHere(let refusal)): self = .refusedHere(refusal.reason)
        case .handshake(.refusedByPeer(let refusal)): self = .refusedByPeer(refusal.reason)
        case .violation: self = .violation
        case .replaced, .removed: return nil
        }
    }
}

extension LinkTrouble: CustomStringConvertible {
    public var description: String {
        switch self {
        case .closed: "\(LinkDownCause.closed)"
        case .refused: "\(LinkDownCause.refused)"
        case .timeout: "\(LinkDownCause.timeout)"
        case .unreachable: "host unreachable"
        case .tls: "TLS failed"
        case .noGreeting: "the listener at this address did not complete the peer handshake"
        case .violation: "peer protocol violation"
        case .refusedHere(let reason): "refused by the cluster: \(reason)"
        case .refusedByPeer(let reason): "refused by the remote node: \(reason)"
        }
    }
}

extension LinkTrouble {
    private static let refusalsHere: UInt8 = 64
    private static let refusalsByPeer: UInt8 = 128
    private static let plain: [(code: UInt8, trouble: LinkTrouble)] = [
        (2, .closed), (3, .refused), (4, .timeout), (5, .unreachable), (6, .tls), (7, .noGreeting), (8, .violation),
    ]

    /// Neither 0 nor 1, which have other meanings in a report.
    var code: UInt8 {
        switch self {
        case .refusedHere(let reason): Self.refusalsHere + UInt8(truncatingIfNeeded: reason.rawValue)
        case .refusedByPeer(let reason): Self.refusalsByPeer + UInt8(truncatingIfNeeded: reason.rawValue)
        case .closed, .refused, .timeout, .unreachable, .tls, .noGreeting, .violation:
            Self.plain.first { $0.trouble == self }?.code ?? 0
        }
    }

    /// Nil for one of a later release.
    init?(code: UInt8) {
        if let known = Self.plain.first(where: { $0.code == code }) {
            self = known.trouble
        } else if code >= Self.refusalsByPeer {
            self = .refusedByPeer(.init(rawValue: UInt16(code - Self.refusalsByPeer)) ?? .other)
        } else if code >= Self.refusalsHere {
            self = .refusedHere(.init(rawValue: UInt16(code - Self.refusalsHere)) ?? .other)
        } else {
            return nil
        }
    }
}
