import APICore
import APISupport
import Access
import ClusterState
import Egress
import FoundationEssentials
import HTTPTypes
import JSON
import Orchestration
import SwiftProtobuf
import TextEncoding
import Workers

extension GatewayRoutes {
    /// Returns the stored response to a call, if there is one. Otherwise `respond` calls a provider, and must store the
    /// response if it is passed a call.
    func replaying(_ call: Call, or respond: (ReplayableCall?) async throws(Problem) -> Answer) async throws(Problem)
        -> Answer
    {
        guard case .lease = call.caller.credential else { return try await respond(nil) }
        // The step may have got another lease while the body arrived.
        guard let token = LeaseToken(authorization: call.modelCredential),
            let job = token.readableJob(in: cluster.state)
        else { throw Problem(WorkerError.modelCallClosed) }
        guard replay.applies(to: job) else {
            if job.isDryReplay { throw Problem(WorkerError.dryReplay) }
            return try await respond(nil)
        }
        let holder = token.holder
        let found = try await Problem.offLoop { () -> ModelReplay.Lookup in
            let body = try promptBody(call)
            let identity = ModelCallIdentity(
                route: call.template, body: body, source: call.body, origin: try origin(of: call),
                holder: holder)
            let found = try await replay.lookUp(identity, of: job, holder: holder)
            if case .missing = found, job.isDryReplay, body.contains(where: Self.offersRemoteTools) {
                var problem = Problem(WorkerError.dryReplay)
                problem.detail = "a backtest sends no new request with MCP servers, whose tools the provider would run"
                throw problem
            }
            return found
        }
        switch found {
        case .stored(let response): return Answer(replaying: response)
        case .missing(let replayable):
            do throws(Problem) {
                return try await respond(replayable)
            } catch {
                await replayable.noteFailure()
                throw error
            }
        }
    }

    private static func offersRemoteTools(_ member: JSONMember) -> Bool {
        guard case .array(let elements) = member.value.value, !elements.isEmpty else { return false }
        return member.name == "mcp_servers"
            || member.name == "tools" && elements.contains { $0["type"]?.stringValue == "mcp" }
    }

    private func origin(of call: Call) throws(Problem) -> ModelCallIdentity.Origin {
        let limit = Limits.version1.checkpointNameBytes
        let header = call.header(.amasCheckpoint) ?? ""
        guard let checkpoint = PercentEncoding.decode(header[...], plusIsSpace: false), checkpoint.utf8.count <= limit
        else {
            throw .badRequest("X-Amas-Checkpoint", "must be a percent-encoded name of at most \(limit) bytes")
        }
        return ModelCallIdentity.Origin(
            checkpoint: checkpoint, branch: call.header(.amasBranch), idempotencyKey: call.header(.idempotencyKey) ?? ""
        )
    }
}

extension Answer {
    fileprivate init(replaying response: ReplayableCall.Response) {
        self = .json(response.body)
        if response.isStream { headers[.contentType] = "text/event-stream" }
        headers[.amasProvider] = response.provider
        headers[.amasAttempts] = "0"
        headers[.amasCost] = "0"
        headers[.amasReplayed] = "true"
    }
}
