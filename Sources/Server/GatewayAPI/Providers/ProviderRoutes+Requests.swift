import APICore
import APISupport
import Access
import ClusterState
import HTTPTypes
import JSON
import Logging
import Orchestration
import Providers
import Raft
import RaftServer
import SwiftProtobuf
import Telemetry

extension ProviderRoutes {
    /// `GET /api/v1/agents/ai-providers`: those that are configured in the order in which they are asked, then the others
    /// that could be.
    func listProviders(_ call: Call) async throws(Problem) -> Answer {
        let request = try PageRequest(call, limits)
        let state = try await state(for: call)
        let lines = router.overview.map { line(of: $0, in: state) }
        let others = catalogue.filter { known in !lines.contains { $0.overview.configuration.id.text == known.id } }
        let page = request.page(
            of: lines.map { ListedProvider.configured($0) } + others.map { ListedProvider.known($0) }, id: \.id)
        var answer = Answer.json { json in
            json.name("providers")
            json.array(of: page.elements) { json, provider in json.object(provider.write) }
            page.writeEnd(to: &json)
            json.field("strategy", router.settings.strategy.rawValue)
        }
        answer.headers[.amasIndex] = state.revision.position
        answer.link(next: page.next, of: call)
        return answer
    }

    private func line(of overview: ProviderRouter.Overview, in state: ClusterState) -> ProviderLine {
        ProviderLine(
            overview: overview, view: state.provider(overview.configuration.id.text), now: moment(in: state),
            nodeName: cluster.name(of:))
    }

    // MARK: Changes

    /// What an operator can do to a provider.
    enum ProviderAction: String, CaseIterable {
        case enable, disable
        case openBreaker = "breaker/open"
        case closeBreaker = "breaker/close"
        case resetBreaker = "breaker/reset"
    }

    /// `POST /api/v1/agents/ai-providers/{provider_id}/…`. Each says how the provider shall be, so that a repetition changes
    /// nothing, with an idempotency key or without.
    func change(_ action: ProviderAction, _ call: Call) async throws(Problem) -> Answer {
        let reason = try reason(call, limitBytes: limits.providerReasonBytes)
        let id = call.parameters[0]
        guard router.providers.contains(where: { $0.id.text == id }) else {
            throw Problem(.notFound, "no provider with this ID is configured")
        }
        var outcome = try await propose(action, id, reason, call)
        // The circuit has changed since this node looked. Now it has seen the change.
        if outcome == .rejected(.stale) { outcome = try await propose(action, id, reason, call) }
        switch outcome {
        case .done: break
        case .rejected(.stale):
            throw Problem(.wrongState, "the circuit breaker changed concurrently; retry the request")
        case .rejected(let rejection): throw refusal(rejection)
        case .task, .replayed, .batch: throw Problem(.internal)
        }
        logger.notice(
            "provider changed",
            metadata: [
                "provider": "\(id)", "change": "\(action.rawValue)", "requested_by": "\(call.caller.name)",
                "reason": "\(reason)", "request_id": "\(call.requestID.rawValue)",
            ])
        let state = cluster.state
        guard let overview = router.overview.first(where: { $0.configuration.id.text == id }) else {
            throw Problem(.notFound, "the provider is no longer configured")
        }
        var answer = Answer.json(line(of: overview, in: state).write)
        answer.headers[.amasIndex] = state.revision.position
        return answer
    }

    private func propose(
        _ action: ProviderAction, _ id: String, _ reason: String, _ call: Call
    ) async throws(Problem) -> Outcome {
        let command: Command.OneOf_Body =
            switch action {
            case .enable: .providerSwitched(switching(.enable, id, reason, call))
            case .disable: .providerSwitched(switching(.disable, id, reason, call))
            case .closeBreaker: .providerSwitched(switching(.closeBreaker, id, reason, call))
            case .resetBreaker: .providerSwitched(switching(.reset, id, reason, call))
            case .openBreaker: .breakerOpened(opening(id, reason, call))
            }
        do throws(RequestError) {
            return try await propose(command, for: call)
        } catch {
            throw Problem(write: error)
        }
    }

    private func switching(
        _ change: ProviderChangeCode, _ id: String, _ reason: String, _ call: Call
    ) -> ProviderSwitched {
        .with {
            $0.providerID = id
            $0.changeCode = change
            $0.requestedBy = call.caller.name
            $0.reason = reason
        }
    }

    private func opening(_ id: String, _ reason: String, _ call: Call) -> BreakerOpened {
        let policy = router.policy
        return .with {
            $0.providerID = id
            $0.observedEpoch = cluster.state.provider(id)?.epoch.rawValue ?? 0
            $0.causeCode = .operator
            $0.message = reason
            $0.requestedBy = call.caller.name
            $0.policy = RecordedBreakerPolicy(policy)
        }
    }
}

private enum ListedProvider {
    case configured(ProviderLine)
    /// It could be.
    case known(CatalogueProvider)

    var id: String {
        switch self {
        case .configured(let line): line.overview.configuration.id.text
        case .known(let provider): provider.id
        }
    }

    func write(to json: inout JSONWriter) {
        switch self {
        case .configured(let line): line.write(&json)
        case .known(let provider):
            json.field("provider_id", provider.id)
            json.field("tier", provider.tier)
            json.field("dialect", provider.dialect)
            json.field("model", provider.model)
            json.field("configured", false)
        }
    }
}
