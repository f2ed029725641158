public import ClusterState
public import RaftServer

/// What this room needs of the cluster: the log decides who a user is and which credentials are good, as it decides everything.
public protocol AccessLog: Sendable {
    /// The state after the last batch applied here.
    var state: ClusterState { get }
    /// False while a restarted node replays its log: its state may lack a valid credential.
    var hasRecovered: Bool { get }

    /// Waits until the state has all that any node has acknowledged, if a quorum can be reached.
    func catchUp() async

    /// Returns once this node has applied the command; the state shows it then.
    ///
    /// - Parameter act: who asked for it, for the audit chain; nil for what nodes do by themselves.
    func propose(_ body: Command.OneOf_Body, tenant: String, act: Act?) async throws(RequestError) -> Outcome
}

extension AccessLog {
    public var hasRecovered: Bool { true }
    public func catchUp() async {}
}
