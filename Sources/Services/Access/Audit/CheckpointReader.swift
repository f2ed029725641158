public import ClusterState
import FoundationEssentials
import Synchronization

/// Finds what lines of the audit chain say about those before them: checkpoints, signed by keys that the chain has
/// published earlier. For one reading of one chain, in order.
public final class CheckpointReader: Sendable {
    /// What a JSON Web Key and the header of a signature have in common.
    private struct KeyName: Decodable {
        var kid: String
    }

    private let keys = Mutex<[String: VerificationKey]>([:])

    public init() {}

    public func voucher(in line: String) -> AuditVoucher {
        switch AuditLine.member("action", of: line) {
        case Act.signingKeyAction:
            if let jwk = AuditLine.member("details", of: line), let id = keyID(in: Array(jwk.utf8)),
                let key = VerificationKey(jwk: jwk)
            {
                keys.withLock { $0[id] = key }
            }
            return .none
        case Act.checkpointAction:
            guard let signed = AuditLine.member("details", of: line), let place = place(in: signed) else {
                return .unsigned
            }
            return .place(place)
        default: return .none
        }
    }

    /// Nil unless a key that is known has signed it.
    private func place(in signed: String) -> AuditPlace? {
        guard let token = CompactToken(signed[...], maximumBytes: Limits.version1.actDetailsBytes),
            let id = keyID(in: token.header), let key = keys.withLock({ $0[id] }), token.isSigned(by: key)
        else { return nil }
        return (try? JSONDecoder().decode(AuditCheckpoint.self, from: Data(token.payload)))?.place
    }

    private func keyID(in json: [UInt8]) -> String? {
        (try? JSONDecoder().decode(KeyName.self, from: Data(json)))?.kid
    }
}
