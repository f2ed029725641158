import APICore
import ClusterState
import Orchestration

extension LocalNode {
    private static let readinessTimeout = Duration.seconds(60)
    private static let pollInterval = Duration.milliseconds(5)

    /// Runs the node until `signals` asks it to stop.
    /// - Parameters:
    ///   - listening: called with the node's URL once its port is open.
    ///   - ready: called with that URL once it accepts tasks and logins.
    public func run(
        signals: ProcessSignals, listening: (String) -> Void = { _ in }, ready: (String, NodeConfiguration) -> Void
    ) async throws(CommandFailure) {
        let configuration = try configuration()
        let reload = { () throws(CommandFailure) in try self.configuration() }
        _ = try await RunningNode.run(configuration, signals: signals, reload: reload) { node throws(CommandFailure) in
            let url = "http://127.0.0.1:\(node.server.port ?? port)"
            listening(url)
            let deadline = ContinuousClock.now + Self.readinessTimeout
            while !isReady(node.cluster) {
                if signals.isToldToEnd { return }
                guard ContinuousClock.now < deadline else {
                    throw CommandFailure(code: .timeout, message: "the node in \(directory) did not become ready")
                }
                try? await Task.sleep(for: Self.pollInterval)
            }
            ready(url, configuration)
        }
    }

    /// A temporary node is used with its key only, and has no users.
    private func isReady(_ cluster: Cluster) -> Bool {
        guard let status = cluster.status, status.unreadyReason == nil else { return false }
        return isTemporary || cluster.state.hasUsers
    }
}
