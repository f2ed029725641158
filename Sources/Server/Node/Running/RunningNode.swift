import API
import Access
import AgentRuntime
import Egress
import Glibc
import Inputs
import Logging
import NIOCore
import Orchestration
import Postgres
import RaftServer
import Telemetry

/// One running node: its parts, and the order in which they begin and end.
///
/// `make` joins the parts (`RunningNode+Making.swift`); `run` does what the process is asked for until it ends
/// (`RunningNode+Requests.swift`). Why they end in this order, `Departure` says.
public struct RunningNode: Sendable {
    let configuration: NodeConfiguration
    let output: LogOutput
    let logger: Logger
    /// The replicated log, and the state that every node makes of it.
    let cluster: Cluster
    /// How everything gets out that asks other servers.
    let egress: EgressClient
    let traces: NodeTraces
    /// The AI providers, and what the cluster agrees on about them.
    let providers: ProviderAgreement
    let agents: NodeAgents
    /// Nil without PostgreSQL.
    let stores: NodeStores?
    let cache: NodeCache
    /// Runs the tasks that the cluster gives this node.
    let executor: Executor
    let learning: BackgroundService
    let fileExpiry: BackgroundService
    /// Runs deliveries, rules and schedules.
    let dispatcher: BackgroundService
    /// The projections and the maintenance that need PostgreSQL, besides the task projection.
    let databaseServices: [BackgroundService]
    let accounts: NodeAccounts
    /// HTTP and WebSocket.
    let server: APIServer

    // MARK: Beginning

    func start() async throws(CommandFailure) {
        do {
            try await cluster.start()
            cache.connection?.start()
            providers.start()
            learning.start()
            fileExpiry.start()
            accounts.access.start()
            accounts.trail.start()
            accounts.checkpoints.start()
            try await server.start()
        } catch let error as ListenError {
            let reason = (error.cause as? IOError).map { String(cString: strerror($0.errnoCode)) } ?? "\(error.cause)"
            let remedy = configuration.isLocal ? "; choose another port with --port" : ""
            throw CommandFailure(code: .failed, message: "cannot listen on \(error.address): \(reason)\(remedy)")
        } catch {
            throw CommandFailure(code: .failed, message: "\(error)")
        }
        // Last: a node that does not serve should not have begun anybody's task.
        executor.start()
        dispatcher.start()
        for service in databaseServices { service.start() }
        stores?.projector.start()
        accounts.administrator.start()
        logger.notice(
            "serving",
            metadata: [
                "http": "\(configuration.httpListen)", "peer": "\(configuration.peerListen)",
                "boot": "\(cluster.identity.boot)",
            ])
    }

    // MARK: End

    private var departure: Departure { Departure(balancerWait: .milliseconds(configuration.balancerMilliseconds)) }

    func stop(_ steps: ArraySlice<Departure.Step>) async {
        logger.notice(
            "stopping", metadata: ["longest_seconds": .stringConvertible(departure.longest.components.seconds)])
        await depart(steps)
        logger.notice("stopped")
        _ = output.shutdown()
    }

    func depart(_ steps: ArraySlice<Departure.Step>) async {
        for step in steps {
            let start = ContinuousClock.now
            let isDone = await Patience.wait(departure.patience(of: step)) { await perform(step) }
            let metadata: Logger.Metadata = [
                "step": "\(step.rawValue)",
                "duration_ms": .stringConvertible(Int((ContinuousClock.now - start) / .milliseconds(1))),
            ]
            if isDone {
                logger.info("stopping: done", metadata: metadata)
            } else {
                logger.warning("stopping: timed out, continuing", metadata: metadata)
            }
        }
    }

    private func perform(_ step: Departure.Step) async {
        switch step {
        case .awaitBalancer:
            server.leave()
            cluster.drain()
            try? await Task.sleep(for: departure.balancerWait)
        case .handOverLeadership:
            guard await !cluster.handOverLeadership() else { return }
            logger.info("leadership transfer failed")
        case .finishTasks:
            let timeout = configuration.awaitsTasksOnStop ? departure.patience(of: step) - .seconds(1) : .zero
            async let deliveries: Void = dispatcher.stop()
            await executor.stop(patience: timeout)
            await deliveries
        case .closeClients:
            await server.stop(freesThreads: false)
            accounts.administrator.stop()
            // What the last clients did is written through the log, which is still there.
            await accounts.checkpoints.stop()
            await accounts.trail.stop()
            await accounts.access.stop()
        case .stopProjector:
            await providers.stop()
            await learning.stop()
            await fileExpiry.stop()
            for service in databaseServices { await service.stop() }
            await stores?.projector.stop()
        case .leaveCluster: await cluster.stop()
        case .closeStores:
            for pool in stores?.pools ?? [] { await pool.close() }
            await cache.connection?.stop()
            await traces.stop()
            await egress.shutdown()
            agents.tools.shutDown()
            configuration.scratch.clear()
        }
    }
}
