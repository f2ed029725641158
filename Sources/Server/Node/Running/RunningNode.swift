import APICore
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
    let parts: NodeParts
    let output: LogOutput
    /// Runs the tasks that the cluster gives this node.
    let executor: Executor
    /// The services and duties of all features.
    let services: [BackgroundService]
    /// HTTP and WebSocket.
    let server: APIServer

    var configuration: NodeConfiguration { parts.configuration }
    var cluster: Cluster { parts.cluster }
    var logger: Logger { parts.logger }

    // MARK: Beginning

    func start() async throws(CommandFailure) {
        do {
            try await cluster.start()
            services.start(.beforeListening)
            parts.providers.start()
            parts.accounts.access.start()
            parts.accounts.trail.start()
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
        services.start(.afterListening)
        parts.stores?.projector.start()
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
        async let stopped: Void = services.stop(at: step)
        await stopParts(at: step)
        await stopped
    }

    private func stopParts(at step: Departure.Step) async {
        switch step {
        case .awaitBalancer:
            server.leave()
            cluster.drain()
            try? await Task.sleep(for: departure.balancerWait)
        case .handOverLeadership:
            guard await !cluster.handOverLeadership() else { return }
            logger.info("leadership transfer failed")
        case .finishTasks:
            let awaitsTasks = configuration.awaitsTasksOnStop && !cluster.isRolledBack
            let timeout = awaitsTasks ? departure.patience(of: step) - .seconds(1) : .zero
            await executor.stop(patience: timeout)
        case .closeClients:
            // A model stream that outlasts this step must end with an error event, and its cost must be booked.
            let cutoff = Task { [egress = parts.egress, delay = departure.patience(of: step) - .seconds(3)] in
                try await Task.sleep(for: delay)
                await egress.shutdown()
            }
            await server.stop(freesThreads: false)
            cutoff.cancel()
            // What the last clients did is written through the log, which is still there.
            await parts.accounts.trail.stop()
            await parts.accounts.access.stop()
        case .stopProjector:
            await parts.providers.stop()
            await parts.stores?.projector.stop()
        case .leaveCluster:
            // These services need the log until they end.
            await services.stop(at: step)
            await cluster.stop()
        case .closeStores:
            for pool in parts.stores?.pools ?? [] { await pool.close() }
            await parts.traces.stop()
            await parts.egress.shutdown()
            parts.agents.tools.shutDown()
            configuration.scratch.clear()
        }
    }
}
