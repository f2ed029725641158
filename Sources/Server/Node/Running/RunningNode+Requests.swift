import APICore
import AgentRuntime
import Egress
import Logging
import Orchestration
import Providers
import RaftServer
import Telemetry

extension RunningNode {
    /// Why a node runs no more.
    public enum Ending {
        case stopped
        /// The node can take part again if the process begins anew: it had withdrawn and is wanted back, or had a data folder that was no
        /// good.
        case wanted
    }

    /// Runs until the process is told to end. Throws if it cannot start.
    /// - Parameter reload: reads the configuration again.
    public static func run(
        _ configuration: NodeConfiguration, signals: ProcessSignals,
        reload: () throws(CommandFailure) -> NodeConfiguration
    ) async throws(CommandFailure) -> Ending {
        try await run(configuration, signals: signals, reload: reload, started: { _ in })
    }

    static func run(
        _ configuration: NodeConfiguration, signals: ProcessSignals,
        reload: () throws(CommandFailure) -> NodeConfiguration,
        started: (RunningNode) async throws(CommandFailure) -> Void
    ) async throws(CommandFailure) -> Ending {
        Allocator.purgeInBackground()
        let node = try await make(configuration, wishes: signals.continuation)
        try await node.start()
        try await started(node)
        var steps = Departure.Step.allCases[...]
        for await request in signals.requests {
            switch request {
            case .reload: await node.reload(Result(catching: reload))
            case .withdraw:
                node.logger.notice("this node is leaving the cluster: stopping tasks and closing clients")
                await node.depart(Departure.withdrawal)
                node.cluster.withdraw()
                steps = steps.dropFirst(Departure.withdrawal.count)
            case .rejoin:
                node.logger.notice("this node stays in the cluster after all: restarting")
                await node.stop(steps)
                return signals.isToldToEnd ? .stopped : .wanted
            case .distrust(let reason):
                if let obstacle = configuration.raftServer().replacementObstacle {
                    node.logger.critical(
                        "this node cannot rejoin the cluster",
                        metadata: ["reason": "\(reason)", "advice": "\(obstacle)"])
                    continue
                }
                await node.stop(steps)
                try await Cluster.distrustFolder(of: configuration, because: reason)
                return signals.isToldToEnd ? .stopped : .wanted
            case .end:
                await node.stop(steps)
                return .stopped
            }
        }
        return .stopped
    }

    /// What can be read anew without a restart: the providers, the router, the limits of callers, which hosts tasks may
    /// name, the log's level, and the certificates.
    private func reload(_ configuration: Result<NodeConfiguration, CommandFailure>) async {
        switch configuration {
        case .success(let new):
            // Endpoints first: a provider that is asked must be known to the policy.
            var policy = new.egressPolicy
            policy.operatorEndpoints.formUnion(self.configuration.serviceEndpoints)
            parts.egress.policy = policy
            parts.agents.tools.change(settings: ToolSettings(new).json)
            parts.providers.router.reload(new.providers, settings: new.router)
            ModelDeprecation.warn(of: new.providers, logger: logger)
            output.level = Logger.Level(rawValue: new.logLevel) ?? output.level
            server.change(new.http.rates)
            logger.notice("reloaded the providers", metadata: ["providers": "\(new.providers.count)"])
        case .failure(let failure):
            logger.error("configuration reload failed", metadata: ["reason": "\(failure.message)"])
        }
        if let files = ((try? configuration.get()) ?? self.configuration).http.tls { await server.reload(files) }
        guard self.configuration.peerTLS != nil else { return }
        // A failure is in the log already, with its reason.
        guard await cluster.reloadCertificates() else { return }
        logger.notice("reloaded the peer certificates; other settings need a restart")
    }
}
