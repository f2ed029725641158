import Glibc
import Logging
import Orchestration
import RaftServer
import Telemetry
import Threads

extension Cluster {
    /// Recovers the node from its data folder, or from a new one where that cannot be trusted.
    static func open(
        _ configuration: NodeConfiguration, hooks: Hooks, logger: Logger
    ) async throws(CommandFailure) -> Cluster {
        let settings = configuration.cluster()
        return try await onDisk { () throws(ServerStartError) in
            do throws(ServerStartError) {
                return try Cluster(settings, hooks: hooks, logger: logger)
            } catch {
                guard case .untrusted(let reason) = error else { throw error }
                try settings.server.replaceFolder(because: reason)
                logger.critical(
                    "the data directory cannot be trusted: moving it aside and rejoining with a new one",
                    metadata: ["reason": "\(reason)", "kept": "\(settings.server.asidePath)"])
                return try Cluster(settings, hooks: hooks, logger: logger)
            }
        }
    }

    /// Has the next start put the data folder aside.
    static func distrustFolder(
        of configuration: NodeConfiguration, because reason: String
    ) async throws(CommandFailure) {
        try await onDisk { () throws(ServerStartError) in
            try configuration.raftServer().distrustFolder(because: reason)
        }
    }

    /// Recovery reads the whole log: on a thread of its own, not on the concurrency pool.
    private static func onDisk<Value: Sendable>(
        _ body: @escaping @Sendable () throws(ServerStartError) -> Value
    ) async throws(CommandFailure) -> Value {
        let result: Result<Value, ServerStartError> = await withCheckedContinuation { continuation in
            let hasStarted = DedicatedThread.start("amas-recovery") {
                continuation.resume(returning: Result(catching: body))
            }
            precondition(hasStarted, "the system gives no thread to a node that starts")
        }
        do throws(ServerStartError) {
            return try result.get()
        } catch {
            throw CommandFailure(code: .failed, message: error.description)
        }
    }
}

extension Cluster.Hooks {
    /// - Parameter wishes: takes what the cluster wants of this process.
    init(
        metrics: NodeMetrics, standing: LoggedStanding, output: LogOutput, logger: Logger,
        wishes: AsyncStream<ProcessSignals.Request>.Continuation
    ) {
        self.init(
            failed: { reason in
                logger.critical(
                    "disk failure: exiting because writes cannot be persisted", metadata: ["reason": "\(reason)"])
                _ = output.flush()
                // Not `exit`: other threads still use what its handlers take down.
                _exit(74)
            },
            excluded: { reason in
                // Ends as a folder does that is missing or another's: whoever starts it sees that it cannot stay up, and why.
                logger.critical(
                    "exiting: this node is permanently excluded from the cluster", metadata: ["reason": "\(reason)"])
                _ = output.flush()
                _exit(FailureCode.failed.rawValue)
            },
            distrusted: { wishes.yield(.distrust(reason: $0)) }, leaving: { wishes.yield(.withdraw) },
            staying: { wishes.yield(.rejoin) },
            standingChanged: {
                standing.changed($0)
                metrics.requests.standingChanged($0)
            },
            snapshot: { metrics.snapshots.with($0.rawValue, $1 ? "ok" : "failed").increment() },
            logSynced: { metrics.logSync.observe(.microseconds($0)) },
            applied: { metrics.apply.observe(.microseconds($1)) }, answered: metrics.requests.answered)
    }
}
