import ClusterState
import FoundationEssentials
public import Logging
public import Raft
import RaftServer
import SwiftProtobuf

/// Has the leader sign every so often how far the audit chain has come, while there is anything new. Whoever has a
/// checkpoint can tell later that nothing before it was changed, even if all the hashes were made anew.
public final class AuditCheckpoints: Sendable {
    /// Gives a JSON Web Signature in compact form (RFC 7515), with the key's id in its header; nil without a key.
    public typealias Sign = @Sendable (_ payload: [UInt8]) -> String?

    private let log: any AccessLog
    private let node: NodeID
    private let tenant: String
    private let leads: @Sendable () -> Bool
    private let sign: Sign
    private let clock: @Sendable () -> UInt64
    private let limits: AuditLimits
    private let logger: Logger

    /// - Parameters:
    ///   - tenant: whose records the checkpoints are among.
    ///   - leads: whether this node leads now.
    ///   - sign: with a key whose publication is in the chain.
    ///   - clock: wall time in microseconds since 1970.
    public init(
        log: any AccessLog, node: NodeID, tenant: String = "default", leads: @escaping @Sendable () -> Bool,
        sign: @escaping Sign, clock: @escaping @Sendable () -> UInt64, limits: AuditLimits = AuditLimits(),
        logger: Logger
    ) {
        self.log = log
        self.node = node
        self.tenant = tenant
        self.leads = leads
        self.sign = sign
        self.clock = clock
        self.limits = limits
        self.logger = logger
    }

    /// Signs a checkpoint if a new period has begun since the last call. Periods begin at the same wall times on every
    /// node, so a change of leaders does not shift them.
    /// - Parameter lastPeriod: nil at the first call.
    /// - Returns: the time until the next period.
    public func signIfDue(lastPeriod: inout UInt64?) async -> Duration {
        let interval = UInt64(max(1, limits.checkpointInterval / .microseconds(1)))
        let period = clock() / interval
        if let lastPeriod, lastPeriod != period { await note() }
        lastPeriod = period
        let end = (period + 1) * interval
        return .microseconds(end - min(end, clock()))
    }

    /// Signs the end of the chain, unless another node leads or the end is a checkpoint.
    func note() async {
        let state = log.state
        let (head, last) = (state.auditHead, state.auditRecords(from: state.auditHead.number, limit: 1).first)
        guard leads(), state.machineVersion >= ClusterState.accessSince, head.number > 0,
            let clusterID = state.clusterID,
            last.flatMap({ AuditLine.member("action", of: $0.record.line) }) != Act.checkpointAction
        else { return }
        let checkpoint = AuditCheckpoint(
            number: head.number, hash: head.place.hash.description, clusterID: clusterID, time: clock() / 1_000_000)
        guard let payload = try? JSONEncoder().encode(checkpoint), let signed = sign([UInt8](payload)) else {
            return logger.warning("audit checkpoint skipped: this node has no signing key yet")
        }
        let command = Audited.with { $0.acts = [.checkpoint(signed, by: node)] }
        do throws(RequestError) {
            let outcome = try await log.propose(.audited(command), tenant: tenant, act: nil)
            guard case .rejected(let reason) = outcome else { return }
            logger.warning("audit checkpoint failed", metadata: ["reason": "\(reason)"])
        } catch {
            logger.warning("audit checkpoint failed", metadata: ["reason": "\(error)"])
        }
    }
}
