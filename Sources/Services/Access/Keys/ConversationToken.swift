public import ClusterState
import Digests
import FoundationEssentials
import SwiftProtobuf
import TextEncoding

/// `amas_chat_SECRET_ID`: lets the public use one conversation. The state has only a digest of the secret.
///
/// `AccessPolicy.authenticate` does not know these tokens, so they open nothing that has not asked for them.
public struct ConversationToken: Sendable, CustomReflectable {
    private static let prefix = "amas_chat_"

    fileprivate let secret: String
    /// The log assigns it.
    public var id: UInt64 = 0

    public init() { secret = Hexadecimal.text([UInt8].random(count: 24)) }

    public init?(authorization: String?) {
        guard let text = authorization.flatMap(BearerToken.init)?.text, text.utf8.starts(with: Self.prefix.utf8) else {
            return nil
        }
        let parts = text.dropFirst(Self.prefix.count).split(separator: "_", omittingEmptySubsequences: false)
        guard parts.count == 2, let id = UInt64(parts[1], radix: 16) else { return nil }
        secret = String(parts[0])
        self.id = id
    }

    public var text: String { "\(Self.prefix)\(secret)_\(String(id, radix: 16))" }
    public var customMirror: Mirror { Mirror(self, children: []) }
}

extension AccessControl {
    /// A spec that ties a new token to its creator's credential.
    public func spec(of token: ConversationToken, createdBy creator: Principal) throws(AccessFailure)
        -> ConversationTokenSpec
    {
        var spec = ConversationTokenSpec()
        switch creator.credential {
        case .operatorKey: break
        case .login(let id), .apiKey(let id): spec.credential = id
        case .lease: throw .refused(.invalid)
        case .identityProvider:
            throw .invalid(field: "authorization", reason: "belongs to the identity provider: log in with it first")
        }
        spec.createdBy = creator.name
        spec.secretDigest = Data(digest(of: token, spec))
        return spec
    }

    public func holder(of token: ConversationToken) -> Result<Principal, AccessRefusal> {
        guard !isIsolated, log.hasRecovered else { return .failure(.unavailable) }
        let state = log.state
        guard let spec = state.conversationToken(token.id)?.spec else {
            return .failure(state.revision.rawValue < token.id ? .invalid : .expired)
        }
        guard KeyedHash.areEqual(digest(of: token, spec), Array(spec.secretDigest)) else { return .failure(.invalid) }
        return holder(ofToken: token.id).map { .success($0) } ?? .failure(.expired)
    }

    /// The creator, in whose name the token's turns run; nil once the token or the creator's credential has ended.
    func holder(ofToken id: UInt64) -> Principal? {
        let state = log.state
        guard let spec = state.conversationToken(id)?.spec, clock() < spec.expiresWall,
            var holder = spec.credential.isEmpty ? operatorKey?.owner : principal(with: spec.credential, in: state),
            holder.name == spec.createdBy
        else { return nil }
        holder.permissions.formIntersection([.createTasks, .executeTasks, .readTasks, .cancelTasks])
        holder.expiresAt = spec.expiresWall
        holder.conversationToken = id
        return holder
    }

    /// Signs a text, so that a link can stand for the token where a browser sends no header.
    public func signature(of text: String, forToken id: UInt64) -> String? {
        guard let spec = log.state.conversationToken(id)?.spec else { return nil }
        let key = Array(spec.secretDigest) + binding(of: spec)
        return Hexadecimal.text(KeyedHash.code(key: key, Array(text.utf8)))
    }

    /// The holder of the token that has signed the text; nil once the token has ended.
    public func holder(ofToken id: UInt64, signing text: String, with signature: String) -> Principal? {
        guard !isIsolated, let expected = self.signature(of: text, forToken: id),
            KeyedHash.areEqual(Array(expected.utf8), Array(signature.utf8))
        else { return nil }
        return holder(ofToken: id)
    }

    private func binding(of spec: ConversationTokenSpec) -> [UInt8] {
        spec.credential.isEmpty ? operatorKey?.digest ?? [] : Array(spec.credential.utf8)
    }

    /// The state does not know the operator key, so the digest makes its tokens end when it is replaced.
    private func digest(of token: ConversationToken, _ spec: ConversationTokenSpec) -> [UInt8] {
        Digest.sha256(Array(token.secret.utf8) + binding(of: spec))
    }
}
