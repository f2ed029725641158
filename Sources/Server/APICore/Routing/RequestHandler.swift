package import Access
package import ClusterState
import HTTPTypes
package import Logging
package import Orchestration
import Raft
import RaftServer
package import Telemetry

/// A type that handles requests. Its extensions read the state, propose commands and apply the policy.
package protocol RequestHandler: Sendable {
    var context: APIContext { get }
}

extension RequestHandler {
    package var cluster: any ClusterService { context.cluster }
    package var trail: AuditTrail { context.trail }
    package var policy: PolicyGate? { context.policy }
    package var limits: APILimits { context.configuration.limits }
    package var metrics: APIMetrics { context.metrics }
    package var version: String { context.configuration.version }
    package var clock: @Sendable () -> WallTime { context.clock }
    package var logger: Logger { context.logger }

    /// The task that the path names first.
    package func key(_ call: Call) throws(Problem) -> TaskKey {
        guard let key = TaskKey(tenant: call.caller.tenant, id: call.parameters[0]) else { throw notFound }
        return key
    }

    package var notFound: Problem { Problem(.notFound, "task not found") }

    /// The state, as fresh as the caller wants it.
    package func state(for call: Call) async throws(Problem) -> ClusterState {
        let consistency = try call.consistency()
        let state: ClusterState
        do throws(RequestError) {
            state = try await cluster.read(consistency)
        } catch {
            throw Problem(read: error)
        }
        // The read has asked the leader for all that any client can have seen; older than this it cannot be.
        if case .session(let seen) = consistency, seen > state.revision {
            throw .badRequest("X-Amas-Index", "is ahead of this cluster's log; it was not issued by this cluster")
        }
        return state
    }

    /// The state with every write that was acknowledged before the call.
    package func newest() async throws(Problem) -> ClusterState { try await cluster.newest() }

    /// The response to a write that returns no content.
    package func nothing() -> Answer {
        var answer = Answer(status: 204)
        answer.headers[.amasIndex] = cluster.state.revision.position
        return answer
    }
}

extension ClusterService {
    /// The state with every write that was acknowledged before the call.
    package func newest() async throws(Problem) -> ClusterState {
        do throws(RequestError) {
            return try await read(.strong)
        } catch {
            throw Problem(read: error)
        }
    }
}
