public import ClusterState
import Digests
import TextEncoding

/// `amas_lease_SECRET_REVISION_STEP_TASK`: a worker's hold on one step. The state has only the digest of the secret.
public struct LeaseToken: Sendable, CustomReflectable {
    /// Random, and made before the claim that finds its step.
    public struct Secret: Sendable {
        fileprivate let text: String
        public let id: StateHash

        public init() { self.init(Hexadecimal.text([UInt8].random(count: 16))) }

        fileprivate init(_ text: String) {
            guard let id = StateHash(bytes: Digest.sha256(Array(text.utf8))) else {
                preconditionFailure("both are SHA-256")
            }
            (self.text, self.id) = (text, id)
        }
    }

    private static let prefix: String = "amas_lease_"

    private let secret: Secret
    /// A node whose state has this revision knows the lease, unless the lease has ended.
    public let revision: Revision
    public let step: UInt32
    public let taskID: String

    public init(_ secret: Secret, for job: JobView, at revision: Revision) {
        (self.secret, self.revision, step, taskID) = (secret, revision, job.record.step, job.task.key.id)
    }

    public init?(_ text: Substring) {
        guard text.utf8.starts(with: Self.prefix.utf8) else { return nil }
        let parts = text.utf8.dropFirst(Self.prefix.utf8.count)
            .split(separator: UInt8(ascii: "_"), maxSplits: 3, omittingEmptySubsequences: false)
            .map { Substring($0) }
        guard parts.count == 4, let revision = UInt64(parts[1], radix: 16), let step = UInt32(parts[2]) else {
            return nil
        }
        (secret, self.revision) = (Secret(String(parts[0])), Revision(rawValue: revision))
        (self.step, taskID) = (step, String(parts[3]))
    }

    /// The lease in the value of an `Authorization` header.
    public init?(authorization: String?) {
        guard let token = authorization.flatMap(BearerToken.init) else { return nil }
        self.init(token.text)
    }

    public var id: StateHash { secret.id }
    public var text: String { "\(Self.prefix)\(secret.text)_\(String(revision.rawValue, radix: 16))_\(step)_\(taskID)" }
    public var customMirror: Mirror { Mirror(self, children: []) }

    /// Like `job`, but also for the lease of a dry replay, which must change nothing.
    public func readableJob(in state: ClusterState) -> JobView? {
        state.readableJob(leased: id).flatMap { $0.task.key.id == taskID && $0.record.step == step ? $0 : nil }
    }

    /// Nil once the lease has ended, and before the state has its revision.
    public func job(in state: ClusterState) -> JobView? {
        readableJob(in: state).flatMap { $0.isDryReplay ? nil : $0 }
    }
}

extension AccessControl {
    /// A lease calls models in the name of the task's creator, as the task's other steps do, and can do nothing else.
    func principal(withLease lease: LeaseToken) -> Result<Principal, AccessRefusal> {
        let state = log.state
        guard let job = lease.readableJob(in: state) else {
            return .failure(state.revision < lease.revision ? .unavailable : .expired)
        }
        guard !state.isRevoked(job) else { return .failure(.expired) }
        let creator = job.task.grant.user
        return .success(
            Principal(
                name: creator, tenant: job.task.key.tenant, credential: .lease(taskID: lease.taskID, step: lease.step),
                roles: principal(named: creator)?.roles ?? [], permissions: [.useProviders], reachesAllTasks: false))
    }
}
