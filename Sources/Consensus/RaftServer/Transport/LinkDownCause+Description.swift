import NIOSSL

// Why a link is down, in an operator's words.

extension LinkDownCause: CustomStringConvertible {
    public var description: String {
        switch self {
        case .closed: "the other side closed the connection"
        case .refused: "connection refused"
        case .timeout: "timed out"
        case .unreachable(let reason): "unreachable: \(reason)"
        case .handshake(let failure): "\(failure)"
        case .violation(let reason): "peer protocol violation: \(reason)"
        case .replaced(let boot): "the peer restarted (boot \(boot))"
        case .removed: "no longer a peer"
        }
    }
}

extension HandshakeFailure: CustomStringConvertible {
    public var description: String {
        switch self {
        case .tls(let reason): "TLS failed: \(reason)"
        case .silent: "connected, but the handshake timed out"
        case .closed: "connection closed before the handshake"
        case .refusedHere(let refusal): "refused here: \(refusal)"
        case .refusedByPeer(let refusal): "refused by the peer: \(refusal)"
        }
    }

    /// A failure of TLS, or of the system below it.
    init(tlsError error: any Error) {
        switch error {
        case NIOSSLError.handshakeFailed(.sslError(let causes)):
            self = .tls(causes.isEmpty ? "no reason given" : causes.map { "\($0)" }.joined(separator: "; "))
        case NIOSSLError.handshakeFailed(let cause): self = .tls("\(cause)")
        default: self = .tls("\(error)")
        }
    }
}

extension HandshakeRefusal.Reason: CustomStringConvertible {
    public var description: String {
        switch self {
        case .other: "unknown reason from a newer release"
        case .unreadableHello: "malformed handshake"
        case .incompatibleProtocol: "no protocol version in common"
        case .otherCluster: "cluster ID mismatch"
        case .ownIdentity: "same node ID as this node"
        case .wrongNode: "unexpected node ID"
        case .certificateNamesAnother: "certificate of another node"
        case .unknownNode: "not a member"
        case .otherIncarnation: "different data directory"
        case .olderBoot: "older process"
        case .tooManyLinks: "too many connections"
        case .removed: "removed from the cluster"
        case .formerGeneration: "from an earlier generation of the cluster"
        case .returning: "rejoining with a new data directory"
        }
    }
}

extension FrameError: CustomStringConvertible {
    var description: String {
        switch self {
        case .unknownFormatVersion(let version): "frame format \(version)"
        case .unknownFlags(let flags): "frame flags 0x\(String(flags, radix: 16))"
        case .otherGroup(let group): "a frame of group \(group)"
        case .tooLarge(let bytes, let limit): "a frame of \(bytes) bytes, limit: \(limit)"
        case .checksumMissing: "a frame without checksum"
        case .checksumMismatch: "a frame with a wrong checksum"
        case .unexpectedKind(let kind): "an unexpected frame of kind \(kind.rawValue)"
        }
    }
}

extension Hello.DecodingError: CustomStringConvertible {
    var description: String {
        switch self {
        case .truncated: "truncated"
        case .notUTF8: "text that is not UTF-8"
        case .emptyVersionRange: "an empty range of versions"
        }
    }
}
